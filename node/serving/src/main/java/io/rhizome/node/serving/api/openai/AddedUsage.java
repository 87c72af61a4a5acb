// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.rhizome.node.base.text.WordSearch;
import io.rhizome.node.serving.engine.JsonRequestBody;
import io.rhizome.node.serving.response.EventSplitter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Undoes what {@code include_usage} changes in a stream, for a client that did not ask for it. */
final class AddedUsage {
  private static final String USAGE = "\"usage\"";
  private static final WordSearch NAME = new WordSearch(USAGE);
  private static final String DATA = "data:";

  /** Ollama adds this to each event of a completion. */
  private static final String NO_TOKENS =
      ",\"usage\":{\"prompt_tokens\":0,\"completion_tokens\":0,\"total_tokens\":0}";

  /** llama.cpp moves this to the usage event from the event before, and writes both at once. */
  private static final Pattern TIMINGS = Pattern.compile(",\"timings\":\\{[^{}]*+}");

  private AddedUsage() {}

  /** Returns false if these events surely have no usage. OpenAI and vLLM give each token a null. */
  static boolean mayBeIn(String events) {
    int at = events.indexOf(USAGE);
    while (at >= 0 && events.startsWith(":null", at + USAGE.length())) {
      at = events.indexOf(USAGE, at + 1);
    }
    return at >= 0;
  }

  /** Returns server-sent events without the usage. The last one may lack its line ends. */
  static byte[] remove(byte[] events) {
    String text = NAME.isIn(events) ? new String(events, StandardCharsets.ISO_8859_1) : "";
    if (!mayBeIn(text)) {
      return events;
    }
    List<String> split = new ArrayList<>();
    int start = 0;
    for (int end = text.indexOf('\n') + 1; end > 0; end = text.indexOf('\n', end) + 1) {
      if (EventSplitter.isEnd(events, end, false)) {
        split.add(text.substring(start, end));
        start = end;
      }
    }
    return (remove(split) + text.substring(start)).getBytes(StandardCharsets.ISO_8859_1);
  }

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
    if (!event.startsWith(DATA) || !mayBeIn(event)) {
      return false;
    }
    byte[] bytes = event.getBytes(StandardCharsets.ISO_8859_1);
    boolean hasUsage = false;
    boolean lacksChoices = false;
    try (JsonParser parser =
        JsonRequestBody.JSON.createParser(bytes, DATA.length(), bytes.length - DATA.length())) {
      parser.nextToken();
      while (parser.nextToken() == JsonToken.FIELD_NAME) {
        String name = parser.currentName();
        JsonToken value = parser.nextToken();
        hasUsage |= name.equals("usage") && value == JsonToken.START_OBJECT;
        if (name.equals("choices")) {
          lacksChoices =
              value == JsonToken.START_ARRAY && parser.nextToken() == JsonToken.END_ARRAY;
          if (!lacksChoices) {
            return false;
          }
        }
        parser.skipChildren();
      }
      return hasUsage && lacksChoices;
    } catch (IOException e) {
      return false;
    }
  }
}
