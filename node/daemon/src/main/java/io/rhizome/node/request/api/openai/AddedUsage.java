// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.api.openai;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.node.core.engines.JsonRequestBody;
import java.io.IOException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Undoes what {@code include_usage} changes in a stream, for a client that did not ask for it. */
final class AddedUsage {
  private static final ObjectMapper JSON = new ObjectMapper(JsonRequestBody.JSON.copy());
  private static final String DATA = "data:";

  /** Ollama adds this to each event of a completion. */
  private static final String NO_TOKENS =
      ",\"usage\":{\"prompt_tokens\":0,\"completion_tokens\":0,\"total_tokens\":0}";

  /** llama.cpp moves this to the usage event from the event before, and writes both at once. */
  private static final Pattern TIMINGS = Pattern.compile(",\"timings\":\\{[^{}]*+}");

  private AddedUsage() {}

  /** Joins whole server-sent events, without the usage. */
  static String remove(List<String> events) {
    StringBuilder kept = new StringBuilder();
    for (String event : events) {
      if (!isUsage(event)) {
        kept.append(event.replace(NO_TOKENS, ""));
        continue;
      }
      Matcher timings = TIMINGS.matcher(event);
      int end = kept.lastIndexOf("}");
      if (end >= 0 && timings.find()) {
        kept.insert(end, timings.group());
      }
    }
    return kept.toString();
  }

  /** Returns whether an event of a chat or completion contains only usage. */
  private static boolean isUsage(String event) {
    if (!event.startsWith(DATA) || !event.contains("\"usage\"")) {
      return false;
    }
    try {
      JsonNode chunk = JSON.readTree(event.substring(DATA.length()));
      return chunk.path("usage").isObject()
          && chunk.path("choices").isArray()
          && chunk.path("choices").isEmpty();
    } catch (IOException e) {
      return false;
    }
  }
}
