// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.node.serving.engine.JsonRequestBody;
import io.rhizome.node.serving.response.EventSplitter;
import io.rhizome.text.Excerpt;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** Extracts the text from the event stream of a completion. Not thread-safe. */
public final class CompletionReader {
  private static final ObjectMapper JSON = new ObjectMapper(JsonRequestBody.JSON.copy());
  private static final String DATA = "data:";
  private static final String END = ApiRoute.of(TextGeneration.PATH).endMark();

  /** An error becomes a gRPC status, which must fit the client's limit of 8 KiB for trailers. */
  private static final int MAX_ERROR_CHARACTERS = 800;

  private final EventSplitter events = new EventSplitter(false);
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
        text.append(text(data));
      }
    }
    return text.toString();
  }

  private static String text(String data) throws IOException {
    JsonNode event;
    try {
      event = JSON.readTree(data);
    } catch (JsonProcessingException e) {
      throw new IOException("an event is not JSON: " + Excerpt.of(data), e);
    }
    if (event.hasNonNull("error")) {
      String error = event.path("error").toString();
      throw new IOException(error.substring(0, Math.min(error.length(), MAX_ERROR_CHARACTERS)));
    }
    return event.path("choices").path(0).path("text").asText("");
  }

  /** Returns whether the stream's final event has arrived. */
  public boolean isComplete() {
    return complete || new String(events.rest(), StandardCharsets.UTF_8).strip().endsWith(END);
  }
}
