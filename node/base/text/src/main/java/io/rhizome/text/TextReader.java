// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.charset.CharacterCodingException;
import java.util.Arrays;
import org.yaml.snakeyaml.reader.UnicodeReader;

/**
 * Reads text in UTF-8, or in UTF-16 with a byte order mark, and drops the mark. SnakeYAML's reader
 * decodes it. Anything else is a {@link NotTextException} that names the line. Not thread-safe.
 */
public final class TextReader extends Reader {
  /** A noncharacter, which shows how far a failed read has filled its buffer. */
  private static final char UNFILLED = '\uffff';

  private final Reader text;
  private long line = 1;
  private long column;
  private char previous;

  /** Reads the stream, and closes it with this reader. */
  public TextReader(InputStream bytes) {
    text = new UnicodeReader(bytes);
  }

  /** Reads a whole stream, and closes it. */
  public static String readAll(InputStream bytes) throws IOException {
    try (Reader text = new TextReader(bytes)) {
      StringWriter whole = new StringWriter();
      text.transferTo(whole);
      return whole.toString();
    }
  }

  @Override
  public int read(char[] into, int offset, int length) throws IOException {
    Arrays.fill(into, offset, offset + length, UNFILLED);
    try {
      int count = text.read(into, offset, length);
      advance(into, offset, offset + count);
      return count;
    } catch (CharacterCodingException e) {
      for (int i = 0; i < length && into[offset + i] != UNFILLED; i++) {
        advance(into[offset + i]);
      }
      throw new NotTextException(line, "is not text in UTF-8 at column " + (column + 1));
    }
  }

  /** Counts the characters between control characters together, since a table has millions. */
  private void advance(char[] read, int from, int end) throws NotTextException {
    int counted = from;
    while (counted < end) {
      int next = findControl(read, counted, end - 1);
      column += next - counted;
      previous = next == counted ? previous : read[next - 1];
      advance(read[next]);
      counted = next + 1;
    }
  }

  /**
   * Returns the index of the next character that may end a line or be zero, or else {@code last}.
   */
  private static int findControl(char[] read, int from, int last) {
    for (int i = from; i < last; i++) {
      if (read[i] <= '\r') {
        return i;
      }
    }
    return last;
  }

  private void advance(char next) throws NotTextException {
    // UTF-16 without a mark can be valid UTF-8, but each of its ASCII characters has a zero byte.
    if (next == 0) {
      throw new NotTextException(
          line, "has a zero byte, so it is not text, or is UTF-16 without a byte order mark");
    }
    if (next == '\n' || next == '\r') {
      line += next == '\n' && previous == '\r' ? 0 : 1;
      column = 0;
    } else {
      column++;
    }
    previous = next;
  }

  /** The line that is being read, from 1. */
  public long line() {
    return line;
  }

  /** The number of characters that were read of the current line. */
  public long column() {
    return column;
  }

  @Override
  public void close() throws IOException {
    text.close();
  }
}
