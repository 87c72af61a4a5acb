// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Recognizes what {@code ollama stop} sends: no prompt, and a {@code keep_alive} of zero. Without
 * that field, the same request loads the model.
 */
public final class UnloadRequest {
  /** A number, or a duration of Go such as {@code 0m0s}. */
  private static final Pattern ZERO = Pattern.compile("[-+]?\\.?0[0.\\p{L}]*");

  private static final Set<String> INPUTS = Set.of("prompt", "messages", "input");

  private UnloadRequest() {}

  /** Returns whether a request only unloads its model. May run on an event loop. */
  public static boolean matches(EngineRequest request) {
    return isWithoutInput(request, true);
  }

  /** Returns whether a request only loads or unloads its model. May run on an event loop. */
  public static boolean hasNoInput(EngineRequest request) {
    return isWithoutInput(request, false);
  }

  private static boolean isWithoutInput(EngineRequest request, boolean mustUnload) {
    if (!request.path().startsWith("/api/") || request.isLarge()) {
      return false;
    }
    boolean zero = false;
    try (JsonParser json = JsonRequestBody.JSON.createParser(request.body())) {
      json.nextToken();
      while (json.nextToken() == JsonToken.FIELD_NAME) {
        String name = json.currentName().toLowerCase(Locale.ROOT);
        json.nextToken();
        if (name.equals("keep_alive")) {
          zero = ZERO.matcher(json.getText()).matches();
        } else if (INPUTS.contains(name) && !isEmpty(json)) {
          return false;
        }
        json.skipChildren();
      }
      return zero || !mustUnload;
    } catch (IOException e) {
      return false; // The engine says what it expects.
    }
  }

  private static boolean isEmpty(JsonParser json) throws IOException {
    return json.currentToken() == JsonToken.START_ARRAY
        ? json.nextToken() == JsonToken.END_ARRAY
        : json.currentToken() == JsonToken.VALUE_NULL || json.getTextLength() == 0;
  }
}
