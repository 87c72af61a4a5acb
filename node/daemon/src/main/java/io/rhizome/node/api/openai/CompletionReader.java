// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.openai;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** Extracts the text from the event stream of a completion. Not thread-safe. */
public final class CompletionReader {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String DATA = "data:";
  private static final String END = ApiRoute.of(TextGeneration.PATH).endMark();

  private final EventSplitter events = new EventSplitter(false, false);
  private boolean complete;

  /**
   * Returns the text of the events that end in this chunk; possibly none.
   *
   * @throws IOException if an event is malformed or reports an error
   */
  public String read(byte[] chunk) throws IOException {
    String whole = new String(events.split(chunk), StandardCharsets.UTF_8);
    if (events.inEvent()) {
      throw new IOException("an event has more than " + EventSplitter.MAX_HELD_BYTES + " bytes");
    }
    StringBuilder text = new StringBuilder();
    for (String line : whole.lines().filter(each -> each.startsWith(DATA)).toList()) {
      String data = line.substring(DATA.length()).strip();
      if (data.equals(END)) {
        complete = true;
      } else {
        text.append(text(JSON.readTree(data)));
      }
    }
    return text.toString();
  }

  private static String text(JsonNode event) throws IOException {
    if (event.hasNonNull("error")) {
      throw new IOException(event.path("error").toString());
    }
    return event.path("choices").path(0).path("text").asText("");
  }

  /** Returns whether the stream's final event has arrived. */
  public boolean isComplete() {
    return complete || new String(events.rest(), StandardCharsets.UTF_8).strip().endsWith(END);
  }
}
