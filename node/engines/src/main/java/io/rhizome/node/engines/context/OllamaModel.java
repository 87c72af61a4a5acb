// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.context;

import io.rhizome.node.engines.probe.ShownModel;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.UnloadRequest;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * A model in one Ollama, as a {@link FittedChat} needs it.
 *
 * @param loadedTokens the model's context at the last probe; 0 if it was not loaded
 * @param askLoadedTokens asks Ollama for that context now. The future never fails.
 * @param clock monotonic nanoseconds
 */
public record OllamaModel(
    ShownModel shown,
    int loadedTokens,
    OllamaContexts contexts,
    Supplier<CompletableFuture<Integer>> askLoadedTokens,
    LongSupplier clock) {
  /** Returns whether a request can go to Ollama as it is. Most short chats can. */
  public boolean takesUnchanged(EngineRequest request) {
    return UnloadRequest.matches(request)
        || (contexts.enlarged(clock.getAsLong()) == 0 && surelyFits(request));
  }

  boolean surelyFits(EngineRequest request) {
    // A server that tells no context at all only imitates Ollama, and has limits of its own.
    int tokens =
        loadedTokens == 0 && shown.trainedTokens() == 0
            ? OllamaContexts.SHORT_TOKENS
            : loadedTokens;
    if (!contexts.surelyFits((long) request.body().length + shown.promptBytes(), tokens)) {
      return false;
    }
    // An image of a few bytes may take a thousand tokens, and a client's own context may be tiny.
    String body = new String(request.body(), StandardCharsets.ISO_8859_1);
    return !body.contains("\"image") && !body.contains("num_ctx");
  }
}
