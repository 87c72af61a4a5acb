// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Has llama.cpp, vLLM or SGLang count the tokens of a text. */
public final class TokenizerCall {
  private final SmallResponse answer;

  /** Starts the call. {@code send} gives a {@link #request} to the engine. */
  public TokenizerCall(Function<ResponseListener, StreamHandle> send) {
    answer = new SmallResponse(send);
  }

  /**
   * Returns the request, with the fields of all three engines.
   *
   * @param wholePrompt whether the tokens that the engine puts around a prompt count, too
   */
  public static EngineRequest request(String model, String text, boolean wholePrompt) {
    ObjectNode body = JsonNodeFactory.instance.objectNode().put("model", model);
    body.put("content", text).put("add_special", wholePrompt);
    body.put("prompt", text).put("add_special_tokens", wholePrompt);
    return new EngineRequest(
        "POST",
        "/tokenize",
        Map.of("content-type", "application/json"),
        body.toString().getBytes(UTF_8));
  }

  /** Returns the number of tokens; 0 if the engine does not tell it. Never fails. */
  public CompletableFuture<Long> count() {
    return answer.body.handle((body, failure) -> body == null ? 0 : countIn(body));
  }

  public void cancel() {
    answer.cancel();
  }

  private static long countIn(byte[] body) {
    long count = 0;
    try (JsonParser json = JsonRequestBody.JSON.createParser(body)) {
      json.nextToken();
      while (json.nextToken() == JsonToken.FIELD_NAME) {
        if (json.nextToken() == JsonToken.START_ARRAY && json.currentName().equals("tokens")) {
          while (json.nextToken() != JsonToken.END_ARRAY) {
            json.skipChildren();
            count++;
          }
        }
        json.skipChildren();
      }
      return count;
    } catch (IOException e) {
      return 0;
    }
  }
}
