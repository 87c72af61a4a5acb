// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.api.json;

import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.request.api.RefusedException;
import io.rhizome.text.TextEncoding;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Splits streamed UTF-8 or UTF-16 text into lines, buffering at most one line. Not thread-safe.
 *
 * @param <E> an additional exception that the consumer may throw
 */
public final class JsonLines<E extends Exception> implements AutoCloseable {
  private static final int FIRST_BYTES = 4 << 10;

  /** A buffer up to this size is reused for the next line. */
  private static final int KEPT_BYTES = 64 << 10;

  private static final byte[] NOTHING = {};

  private final LineConsumer<E> line;
  private final SizeLimit limit;
  private final InFlightBytes.Hold hold;

  /** The first bytes, until there are enough of them to tell the encoding. */
  private byte[] head = NOTHING;

  private boolean begun;

  /** True for UTF-16, whose characters have two bytes. */
  private boolean wide;

  /** True if the higher byte of a character comes first. */
  private boolean bigEndian;

  /** The first byte of an incomplete UTF-16 code unit. */
  private int half;

  private boolean halfCame;

  private byte[] bytes = NOTHING;
  private int length;
  private int number = 1;

  /**
   * A consumer of non-blank lines.
   *
   * @param <E> an additional exception that it may throw
   */
  public interface LineConsumer<E extends Exception> {
    /** Consumes a line. Line numbers start at 1. */
    void accept(int number, byte[] line) throws MalformedException, RefusedException, E;
  }

  /** Creates a splitter for lines up to {@code limit}; {@code hold} accounts for the memory. */
  public JsonLines(LineConsumer<E> line, SizeLimit limit, InFlightBytes.Hold hold) {
    this.line = line;
    this.limit = limit;
    this.hold = hold;
  }

  /** Consumes the next part of the text. */
  public void feed(byte[] part) throws MalformedException, RefusedException, E {
    if (begun) {
      split(part, 0);
      return;
    }
    int before = head.length;
    head = Arrays.copyOf(head, before + part.length);
    System.arraycopy(part, 0, head, before, part.length);
    if (head.length >= TextEncoding.MAX_MARK_BYTES) {
      begin();
    }
  }

  private void begin() throws MalformedException, RefusedException, E {
    byte[] first = head;
    head = NOTHING;
    begun = true;
    wide = !TextEncoding.of(first).equals(StandardCharsets.UTF_8);
    bigEndian = TextEncoding.of(first).equals(StandardCharsets.UTF_16BE);
    split(first, TextEncoding.markBytes(first));
  }

  private void split(byte[] part, int from) throws MalformedException, RefusedException, E {
    int start = from;
    for (int i = from; i < part.length; i++) {
      if (endsLine(part[i])) {
        keep(part, start, i);
        length -= wide ? 1 : 0;
        endLine();
        start = i + 1;
      }
    }
    keep(part, start, part.length);
  }

  private boolean endsLine(byte next) {
    if (!wide) {
      return next == '\n';
    }
    halfCame = !halfCame;
    if (halfCame) {
      half = next;
      return false;
    }
    return bigEndian ? half == 0 && next == '\n' : half == '\n' && next == 0;
  }

  private void keep(byte[] part, int from, int to) throws RefusedException {
    int more = to - from;
    if (more > limit.bytes() - length) {
      throw RefusedException.tooLarge(
          "line %d has more than %d bytes (%s)".formatted(number, limit.bytes(), limit.by()));
    }
    if (length + more > bytes.length) {
      long doubled = Math.max(FIRST_BYTES, 2L * bytes.length);
      resize((int) Math.max(length + more, Math.min(doubled, limit.bytes())));
    }
    System.arraycopy(part, from, bytes, length, more);
    length += more;
  }

  /** Resizes the buffer. Both arrays count against the budget during the copy. */
  private void resize(int size) throws RefusedException {
    int before = bytes.length;
    RefusedException.reserveOrThrow(hold, size);
    bytes = Arrays.copyOf(bytes, size);
    hold.shrink(before);
  }

  /** Ends the text. The last line needs no terminator. */
  public void end() throws MalformedException, RefusedException, E {
    if (!begun) {
      begin();
    }
    endLine();
  }

  private void endLine() throws MalformedException, RefusedException, E {
    byte[] whole;
    if (bytes.length > KEPT_BYTES) {
      resize(length);
      whole = bytes;
      bytes = NOTHING;
    } else {
      whole = Arrays.copyOf(bytes, length);
    }
    length = 0;
    try {
      if (!blank(whole)) {
        line.accept(number, whole);
      }
    } finally {
      if (bytes.length == 0) {
        hold.shrink(whole.length);
      }
    }
    hold.awaitClient(0);
    number++;
  }

  private boolean blank(byte[] line) {
    for (byte b : line) {
      if (b != ' ' && b != '\t' && b != '\r' && !(wide && b == 0)) {
        return false;
      }
    }
    return true;
  }

  /** Releases the buffer. */
  @Override
  public void close() {
    bytes = NOTHING;
    hold.close();
  }
}
