// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.openai;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Splits a stream into whole events, so that a client gets no partial event if the engine dies. A
 * server-sent event ends with an empty line; in JSON Lines, each line is an event.
 */
final class EventSplitter {
  /** The most bytes of one event that are buffered. A longer event is forwarded in parts. */
  static final int MAX_HELD_BYTES = 64 << 10;

  /** Enough bytes to recognise the end of an event whose other bytes have passed. */
  private static final int END_BYTES = 4;

  private static final ObjectMapper JSON = new ObjectMapper();
  private static final byte[] NOTHING = {};
  private static final String DATA = "data:";
  private static final String USAGE = "\"usage\"";

  private final boolean eventPerLine;
  private final boolean withoutUsage;
  private byte[] held = NOTHING;
  private boolean inEvent;

  /**
   * Creates the splitter of one stream.
   *
   * @param eventPerLine whether each line is an event
   * @param withoutUsage whether to drop the usage event
   */
  EventSplitter(boolean eventPerLine, boolean withoutUsage) {
    this.eventPerLine = eventPerLine;
    this.withoutUsage = withoutUsage;
  }

  /** Takes the next bytes; returns those that may pass, possibly none. */
  byte[] split(byte[] chunk) {
    byte[] bytes = concat(held, chunk);
    int end = lastEnd(bytes);
    if (end == 0 && bytes.length > MAX_HELD_BYTES) {
      inEvent = true;
      end = bytes.length - END_BYTES;
    } else if (end > 0) {
      inEvent = false;
    }
    held = Arrays.copyOfRange(bytes, end, bytes.length);
    byte[] whole = end == bytes.length ? bytes : Arrays.copyOf(bytes, end);
    return withoutUsage && !inEvent ? dropUsage(whole) : whole;
  }

  /** The bytes behind the last event, when the stream has ended. */
  byte[] rest() {
    return held;
  }

  /** Returns whether the bytes that passed end in the middle of an event. */
  boolean inEvent() {
    return inEvent;
  }

  private static byte[] concat(byte[] first, byte[] second) {
    if (first.length == 0) {
      return second;
    }
    byte[] both = Arrays.copyOf(first, first.length + second.length);
    System.arraycopy(second, 0, both, first.length, second.length);
    return both;
  }

  /** The end of the last event that ends in these bytes; 0 if none does. */
  private int lastEnd(byte[] bytes) {
    int end = bytes.length;
    while (end > 0 && !isEnd(bytes, end)) {
      end--;
    }
    return end;
  }

  /** Returns whether an event ends before that byte. */
  private boolean isEnd(byte[] bytes, int end) {
    if (bytes[end - 1] != '\n') {
      return false;
    }
    int line = end - 2;
    if (line >= 0 && bytes[line] == '\r') {
      line--;
    }
    return eventPerLine || (line >= 0 && bytes[line] == '\n');
  }

  private byte[] dropUsage(byte[] events) {
    if (!new String(events, StandardCharsets.ISO_8859_1).contains(USAGE)) {
      return events;
    }
    ByteArrayOutputStream others = new ByteArrayOutputStream(events.length);
    int start = 0;
    for (int end = 1; end <= events.length; end++) {
      if (isEnd(events, end)) {
        if (!isUsage(new String(events, start, end - start, StandardCharsets.UTF_8))) {
          others.write(events, start, end - start);
        }
        start = end;
      }
    }
    return others.toByteArray();
  }

  /** Returns whether an event of a chat or completion contains only usage. */
  private static boolean isUsage(String event) {
    if (!event.startsWith(DATA) || !event.contains(USAGE)) {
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
