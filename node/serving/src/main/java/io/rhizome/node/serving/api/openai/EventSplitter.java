// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Splits a stream into whole events, so that a client gets no partial event if the engine dies. A
 * server-sent event ends with an empty line; in JSON Lines, each line is an event.
 */
public final class EventSplitter {
  /** The most bytes of one event that are buffered. A longer event is forwarded in parts. */
  static final int MAX_HELD_BYTES = 64 << 10;

  /** Enough bytes to recognise the end of an event whose other bytes have passed. */
  private static final int END_BYTES = 4;

  private static final byte[] NOTHING = {};

  private final boolean eventPerLine;
  private final boolean withoutUsage;

  /** The start of an unfinished event is the first {@code heldBytes} of this buffer. */
  private byte[] held = NOTHING;

  private int heldBytes;
  private boolean inEvent;

  /**
   * Creates the splitter of one stream.
   *
   * @param eventPerLine whether each line is an event
   * @param withoutUsage whether to drop the usage event
   */
  public EventSplitter(boolean eventPerLine, boolean withoutUsage) {
    this.eventPerLine = eventPerLine;
    this.withoutUsage = withoutUsage;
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
    byte[] whole = end == bytes.length ? bytes : Arrays.copyOf(bytes, end);
    return withoutUsage && !inEvent && AddedUsage.NAME.isIn(whole) ? dropUsage(whole) : whole;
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
      if (isEnd(bytes, end)) {
        return end;
      }
    }
    return 0;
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
    String text = new String(events, StandardCharsets.ISO_8859_1);
    if (!AddedUsage.mayBeIn(text)) {
      return events;
    }
    List<String> split = new ArrayList<>();
    int start = 0;
    for (int end = text.indexOf('\n') + 1; end > 0; end = text.indexOf('\n', end) + 1) {
      if (isEnd(events, end)) {
        split.add(text.substring(start, end));
        start = end;
      }
    }
    return AddedUsage.remove(split).getBytes(StandardCharsets.ISO_8859_1);
  }
}
