// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Extracts the data of server-sent events, or JSON lines, from a stream that may be split at any
 * byte.
 */
final class EventReader {
  private static final int MAX_EVENT_BYTES = 4 << 20;
  private static final String DATA = "data:";

  private final ByteArrayOutputStream line = new ByteArrayOutputStream();
  private final StringBuilder data = new StringBuilder();

  private final boolean lines;

  /** Reads one JSON value a line if {@code lines} is true. */
  EventReader(boolean lines) {
    this.lines = lines;
  }

  /** Takes the next bytes, and returns the data of the events that they complete. */
  List<String> read(byte[] bytes) throws IOException {
    List<String> events = new ArrayList<>(1);
    int start = 0;
    for (int i = 0; i < bytes.length; i++) {
      if (bytes[i] == '\n') {
        line.write(bytes, start, i - start);
        start = i + 1;
        endLine(events);
      }
    }
    line.write(bytes, start, bytes.length - start);
    if (line.size() + data.length() > MAX_EVENT_BYTES) {
      throw new IOException("an event has more than " + MAX_EVENT_BYTES + " bytes");
    }
    return events;
  }

  /** Returns the data of a last event that lacks its empty line. */
  List<String> end() throws IOException {
    return read(new byte[] {'\n', '\n'});
  }

  private void endLine(List<String> events) {
    String text = line.toString(StandardCharsets.UTF_8).strip();
    line.reset();
    if (lines && !text.isEmpty()) {
      events.add(text);
    } else if (text.startsWith(DATA)) {
      data.append(text, DATA.length(), text.length());
    } else if (text.isEmpty() && !data.isEmpty()) {
      events.add(data.toString().strip());
      data.setLength(0);
    }
  }
}
