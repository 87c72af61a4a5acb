// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.response;

import java.util.Arrays;
import java.util.Map;

/**
 * Splits a stream into whole events, so that a client gets no partial event if the engine dies. A
 * server-sent event ends with an empty line; in JSON Lines, each line is an event.
 */
public final class EventSplitter {
  /** The most bytes of one event that are buffered. A longer event is forwarded in parts. */
  public static final int MAX_HELD_BYTES = 64 << 10;

  /** Enough bytes to recognise the end of an event whose other bytes have passed. */
  private static final int END_BYTES = 4;

  private static final byte[] NOTHING = {};

  private final boolean eventPerLine;

  /** The start of an unfinished event is the first {@code heldBytes} of this buffer. */
  private byte[] held = NOTHING;

  private int heldBytes;
  private boolean inEvent;

  /**
   * Creates the splitter of one stream.
   *
   * @param eventPerLine whether each line is an event
   */
  public EventSplitter(boolean eventPerLine) {
    this.eventPerLine = eventPerLine;
  }

  /** Returns whether a head begins a stream of events. */
  public static boolean isStream(int status, Map<String, String> headers) {
    return status == 200 && (hasType(headers, "text/event-stream") || hasEventPerLine(headers));
  }

  public static boolean hasEventPerLine(Map<String, String> headers) {
    return hasType(headers, "application/x-ndjson");
  }

  private static boolean hasType(Map<String, String> headers, String type) {
    return headers.getOrDefault("content-type", "").regionMatches(true, 0, type, 0, type.length());
  }

  /** Takes the next bytes; returns those that may pass, possibly none. */
  public byte[] split(byte[] chunk) {
    int length = heldBytes + chunk.length;
    byte[] bytes = heldBytes == 0 ? chunk : append(chunk);
    int end = lastEnd(bytes, heldBytes, length);
    if (end == 0 && length > MAX_HELD_BYTES) {
      inEvent = true;
      end = length - END_BYTES;
    } else if (end > 0) {
      inEvent = false;
    }
    if (end > 0 || heldBytes == 0) {
      held = end == length ? NOTHING : Arrays.copyOfRange(bytes, end, length);
    }
    heldBytes = length - end;
    return end == bytes.length ? bytes : Arrays.copyOf(bytes, end);
  }

  /** The bytes behind the last event, when the stream has ended. */
  public byte[] rest() {
    return Arrays.copyOf(held, heldBytes);
  }

  /** Returns whether the bytes that passed end in the middle of an event. */
  public boolean inEvent() {
    return inEvent;
  }

  /** Appends to the buffer and returns it. Doubling keeps the work linear for tiny chunks. */
  private byte[] append(byte[] chunk) {
    int length = heldBytes + chunk.length;
    if (length > held.length) {
      held = Arrays.copyOf(held, Math.max(length, 2 * heldBytes));
    }
    System.arraycopy(chunk, 0, held, heldBytes, chunk.length);
    return held;
  }

  /**
   * The end of the last event that ends after {@code from} and up to {@code to}; 0 if none does.
   */
  private int lastEnd(byte[] bytes, int from, int to) {
    for (int end = to; end > from; end--) {
      if (isEnd(bytes, end, eventPerLine)) {
        return end;
      }
    }
    return 0;
  }

  /** Returns whether an event ends before that byte. */
  public static boolean isEnd(byte[] bytes, int end, boolean eventPerLine) {
    if (bytes[end - 1] != '\n') {
      return false;
    }
    int line = end - 2;
    if (line >= 0 && bytes[line] == '\r') {
      line--;
    }
    return eventPerLine || (line >= 0 && bytes[line] == '\n');
  }
}
