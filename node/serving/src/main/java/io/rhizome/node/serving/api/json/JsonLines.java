// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import com.google.common.base.Utf8;
import com.google.common.primitives.Bytes;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.CallMemory;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.text.TextReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.SequenceInputStream;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Splits streamed text into lines of UTF-8, buffering at most one line. Only UTF-16 is decoded,
 * because that takes several times as long as the splitting. Not thread-safe.
 *
 * @param <E> an additional exception that the consumer may throw
 */
public final class JsonLines<E extends Exception> implements AutoCloseable {
  private static final int FIRST_BYTES = 4 << 10;

  /** A buffer up to this size is reused for the next line. */
  private static final int KEPT_BYTES = 64 << 10;

  /** The reader decodes at most this much at once. */
  private static final int BLOCK_CHARACTERS = 8 << 10;

  /** These hold a byte order mark and a character, so a read does not meet the end of the part. */
  private static final int MIN_READ_BYTES = 7;

  private static final byte[] NOTHING = {};
  private static final byte[] UTF_8_MARK = {(byte) 0xef, (byte) 0xbb, (byte) 0xbf};

  private final LineConsumer<E> line;
  private final SizeLimit limit;
  private final InFlightBytes.Hold hold;

  private final Received received = new Received();
  private final TextReader text = new TextReader(received);
  private final char[] block = new char[BLOCK_CHARACTERS];
  private Encoding encoding = Encoding.UNKNOWN;

  /** True if the open line has a control character, or a character outside ASCII. */
  private boolean needsCheck;

  private byte previous;
  private byte[] bytes = NOTHING;
  private int length;
  private int number = 1;

  private enum Encoding {
    UNKNOWN,
    UTF_8,
    UTF_16
  }

  /**
   * A consumer of non-blank lines.
   *
   * @param <E> an additional exception that it may throw
   */
  public interface LineConsumer<E extends Exception> {
    /** Consumes a line. Line numbers start at 1. */
    void accept(int number, byte[] line) throws MalformedException, RefusedException, E;
  }

  /** The bytes that have arrived, and are not yet decoded. */
  private static final class Received extends ByteArrayInputStream {
    Received() {
      super(NOTHING);
    }

    void add(byte[] part) {
      buf = Bytes.concat(readAllBytes(), part);
      pos = 0;
      count = buf.length;
    }

    int remaining() {
      return count - pos;
    }

    boolean startsWith(byte... mark) {
      return remaining() >= mark.length
          && Arrays.equals(buf, pos, pos + mark.length, mark, 0, mark.length);
    }

    /** Keeps the reader from reading ahead, so that it passes on all that it has taken. */
    @Override
    public synchronized int available() {
      return 0;
    }
  }

  /**
   * Creates a splitter for lines up to {@code limit}, whose memory counts for the current call, if
   * any.
   */
  public JsonLines(LineConsumer<E> line, SizeLimit limit) {
    this(line, limit, CallMemory.hold());
  }

  /** Creates a splitter for lines up to {@code limit}; {@code hold} accounts for the memory. */
  public JsonLines(LineConsumer<E> line, SizeLimit limit, InFlightBytes.Hold hold) {
    this.line = line;
    this.limit = limit;
    this.hold = hold;
  }

  /** Consumes the next part of the text. */
  public void feed(byte[] part) throws MalformedException, RefusedException, E {
    if (encoding == Encoding.UTF_8) {
      split(part);
      return;
    }
    received.add(part);
    if (encoding == Encoding.UNKNOWN && received.remaining() >= UTF_8_MARK.length) {
      readMark();
    }
    while (received.remaining() >= MIN_READ_BYTES) {
      decodeBlock();
    }
  }

  /** Tells the encoding by the byte order mark, and splits the first bytes if they are UTF-8. */
  private void readMark() throws MalformedException, RefusedException, E {
    if (received.startsWith((byte) 0xfe, (byte) 0xff)
        || received.startsWith((byte) 0xff, (byte) 0xfe)) {
      encoding = Encoding.UTF_16;
      return;
    }
    encoding = Encoding.UTF_8;
    var _ = received.skip(received.startsWith(UTF_8_MARK) ? UTF_8_MARK.length : 0);
    split(received.readAllBytes());
  }

  /** Returns false at the end of the text. */
  private boolean decodeBlock() throws MalformedException, RefusedException, E {
    int count;
    try {
      count = text.read(block);
    } catch (IOException e) {
      throw new MalformedException("line %d %s".formatted(text.line(), e.getMessage()), e);
    }
    if (count > 0) {
      split(new String(block, 0, count).getBytes(StandardCharsets.UTF_8));
    }
    return count >= 0;
  }

  private void split(byte[] part) throws MalformedException, RefusedException, E {
    int start = 0;
    for (int i = 0; i < part.length; i++) {
      // Bytes outside ASCII are negative.
      if (part[i] > '\r') {
        continue;
      }
      if (part[i] != '\n' && part[i] != '\r') {
        needsCheck = true;
        continue;
      }
      if (part[i] == '\r' || (i == 0 ? previous : part[i - 1]) != '\r') {
        keep(part, start, i);
        endLine();
      }
      start = i + 1;
    }
    previous = part.length == 0 ? previous : part[part.length - 1];
    keep(part, start, part.length);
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
    if (encoding == Encoding.UNKNOWN) {
      readMark();
    }
    boolean more = encoding == Encoding.UTF_16;
    while (more) {
      more = decodeBlock();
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
      if (needsCheck) {
        requireText(whole);
        needsCheck = false;
      }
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

  /** Lets {@link TextReader} word the fault of a line that is not text. */
  private void requireText(byte[] whole) throws MalformedException {
    if (Utf8.isWellFormed(whole) && !Bytes.contains(whole, (byte) 0)) {
      return;
    }
    try (TextReader marked =
        new TextReader(
            new SequenceInputStream(
                new ByteArrayInputStream(UTF_8_MARK), new ByteArrayInputStream(whole)))) {
      marked.transferTo(Writer.nullWriter());
    } catch (IOException e) {
      throw new MalformedException("line %d %s".formatted(number, e.getMessage()), e);
    }
  }

  private boolean blank(byte[] line) {
    for (byte b : line) {
      if (b != ' ' && b != '\t') {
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
