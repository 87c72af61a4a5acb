// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.continuation;

import io.rhizome.node.engines.translate.Dialect;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.util.function.Supplier;

/**
 * An engine and one of its models, as a continuation needs them.
 *
 * @param isOllama Ollama has no tokenizer to ask, and applies the chat template to completions
 */
public record ContinuingEngine(
    EngineModel model, Dialect dialect, boolean isOllama, TurnProbes probes, Port port) {
  /** Reaches the engine. Does not block or throw. */
  public interface Port {
    /**
     * Sends a request in any of the client APIs, through the engine's queue.
     *
     * @param large whether the request must be made off the event loops
     */
    StreamHandle send(
        boolean large,
        Supplier<EngineRequest> request,
        Requester requester,
        ResponseListener listener);
  }

  boolean hasTokenizer() {
    return dialect == Dialect.LLAMA_CPP || dialect.isLikeVllm();
  }
}
