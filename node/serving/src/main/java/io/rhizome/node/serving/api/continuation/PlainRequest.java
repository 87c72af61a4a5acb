// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.continuation;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.rhizome.node.serving.engine.JsonRequestBody;
import io.rhizome.text.Excerpt;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;

/**
 * Decides whether a request asks for one plain text, which is all that can be continued. A field
 * that is not known to be harmless forbids it, since each engine has its own for constrained
 * output.
 */
public final class PlainRequest {
  private static final Set<String> HARMLESS =
      Set.of(
          (ResponseProgress.MEMBER
                  + " model prompt system images raw stream stream_options options keep_alive"
                  + " max_tokens max_completion_tokens n_predict stop stop_sequences"
                  + " temperature top_p top_k min_p typical_p seed logit_bias ignore_eos"
                  + " presence_penalty frequency_penalty repetition_penalty repeat_penalty"
                  + " think reasoning_effort chat_template_kwargs tool_choice parallel_tool_calls"
                  + " user metadata service_tier safety_identifier prompt_cache_key cache_prompt"
                  + " cache_salt truncate shift")
              .split(" "));

  /** The fields that are on by default, so that {@code false} changes the answer. */
  private static final Set<String> ON_BY_DEFAULT =
      Set.of("add_generation_prompt", "skip_special_tokens");

  private PlainRequest() {}

  /** Returns what keeps the answer to a body from being continued. Skips the texts in the body. */
  public static Optional<String> denialReason(byte[] body) {
    try (JsonParser parser = JsonRequestBody.JSON.createParser(body)) {
      parser.nextToken();
      while (parser.nextToken() == JsonToken.FIELD_NAME) {
        String name = parser.currentName();
        parser.nextToken();
        if (name.equals("messages")) {
          if (hasValue(parser, "role", "assistant")) {
            return Optional.of("the request ends with a message of the assistant");
          }
        } else if (!isHarmless(name, parser)) {
          return Optional.of("the request has the field " + Excerpt.of(name));
        }
        parser.skipChildren();
      }
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of("the request is not JSON");
    }
  }

  private static boolean isHarmless(String name, JsonParser parser) throws IOException {
    JsonToken value = parser.currentToken();
    if (value == JsonToken.VALUE_NULL) {
      return true;
    }
    return switch (name) {
      case "n", "best_of" -> value == JsonToken.VALUE_NUMBER_INT && parser.getText().equals("1");
      case "prompt" -> value == JsonToken.VALUE_STRING;
      case "response_format" -> hasValue(parser, "type", "text");
      case "thinking" -> hasValue(parser, "type", "disabled");
      default ->
          HARMLESS.contains(name)
              || (value == JsonToken.VALUE_FALSE && !ON_BY_DEFAULT.contains(name))
              || (value == JsonToken.VALUE_STRING && parser.getTextLength() == 0)
              || (value == JsonToken.START_ARRAY && parser.nextToken() == JsonToken.END_ARRAY);
    };
  }

  /** Reads an object, or a list of them, and returns whether the last one has such a member. */
  private static boolean hasValue(JsonParser parser, String name, String wanted)
      throws IOException {
    boolean found = false;
    if (parser.currentToken() == JsonToken.START_ARRAY) {
      while (parser.nextToken() == JsonToken.START_OBJECT) {
        found = hasValue(parser, name, wanted);
      }
    } else if (parser.currentToken() == JsonToken.START_OBJECT) {
      while (parser.nextToken() == JsonToken.FIELD_NAME) {
        parser.nextToken();
        found |= name.equals(parser.currentName()) && wanted.equalsIgnoreCase(parser.getText());
        parser.skipChildren();
      }
    }
    return found;
  }
}
