// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.queue;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.rhizome.node.serving.engine.EnginePaths;
import io.rhizome.node.serving.engine.EngineRequest;
import java.io.IOException;
import java.util.Set;

/** The work that an engine may do for a request without sending a byte. Not thread-safe. */
final class SilentWork {
  /** The assumed length of an answer whose request sets no limit. */
  private static final long UNLIMITED_TOKENS = 100_000;

  private static final Set<String> LIMITS =
      Set.of(
          "max_tokens", "max_completion_tokens", "max_output_tokens", "n_predict", "num_predict");

  private static final JsonFactory JSON = new JsonFactory();

  private final EngineRequest request;
  private long tokens = -1;

  SilentWork(EngineRequest request) {
    this.request = request;
  }

  int promptBytes() {
    return request.body().length;
  }

  boolean embeds() {
    return EnginePaths.embeds(request);
  }

  /** False for sound, images and tensors, of whose duration nothing is known. */
  boolean isKnown() {
    return embeds() || EnginePaths.generatesText(request);
  }

  /**
   * Returns the tokens that the engine may generate in silence: all of an answer that is not
   * streamed, or that may call a tool, since engines send a call only once they have parsed it. The
   * first call reads the body.
   */
  long tokens() {
    if (tokens < 0) {
      tokens = embeds() ? 0 : isKnown() ? readTokens() : UNLIMITED_TOKENS;
    }
    return tokens;
  }

  private long readTokens() {
    boolean streamed = request.path().startsWith("/api/");
    boolean tools = false;
    long limit = UNLIMITED_TOKENS;
    try (JsonParser parser = JSON.createParser(request.body())) {
      parser.nextToken();
      for (JsonToken next = parser.nextToken(); next != null; next = parser.nextToken()) {
        if (next == JsonToken.FIELD_NAME) {
          String name = parser.currentName();
          JsonToken value = parser.nextToken();
          streamed = name.equals("stream") ? parser.getValueAsBoolean(streamed) : streamed;
          tools |= name.equals("tools") && value == JsonToken.START_ARRAY;
          if (LIMITS.contains(name) && value.isNumeric() && parser.getValueAsDouble() > 0) {
            limit = Math.min(limit, (long) parser.getValueAsDouble());
          }
          // Ollama's limit is among its options.
          if (!name.equals("options")) {
            parser.skipChildren();
          }
        }
      }
    } catch (IOException e) {
      return UNLIMITED_TOKENS;
    }
    return streamed && !tools ? 0 : limit;
  }
}
