// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CoderResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Reads user-written text files in any {@link TextEncoding}. */
public final class TextFiles {
  private static final int MAX_BYTES = 4 << 20;

  private TextFiles() {}

  /** Reads a file of at most 4 MiB; {@link InputException} if it is absent or not such text. */
  public static String read(Path file) throws IOException {
    if (Files.isDirectory(file)) {
      throw new IOException(file + ": is a directory; name a file");
    }
    try (InputStream in = Files.newInputStream(file)) {
      byte[] content = in.readNBytes(MAX_BYTES + 1);
      if (content.length > MAX_BYTES) {
        throw new InputException(
            "%s: larger than %d MiB; is it the right file?".formatted(file, MAX_BYTES >> 20));
      }
      return decode(file.toString(), content);
    } catch (NoSuchFileException e) {
      throw new InputException(file + ": no such file", e);
    }
  }

  /**
   * Decodes the content of a file.
   *
   * @param name the file's name, for messages
   * @throws InputException naming the line of the first byte that is not text
   */
  public static String decode(String name, byte[] content) {
    Charset charset = TextEncoding.of(content);
    int mark = TextEncoding.markBytes(content);
    ByteBuffer in = ByteBuffer.wrap(content, mark, content.length - mark);
    CharBuffer out = CharBuffer.allocate(content.length + 1);
    CoderResult result = charset.newDecoder().decode(in, out, true);
    String text = out.flip().toString();
    if (result.isError()) {
      long line = 1 + text.chars().filter(c -> c == '\n').count();
      throw new InputException(
          "%s:%d: byte 0x%02X after '%s' is not %s text; save the file as UTF-8"
              .formatted(name, line, content[in.position()], lastWords(text), charset));
    }
    return text;
  }

  /** The end of the last line, which shows where a fault is. */
  private static String lastWords(String text) {
    String line = text.substring(text.lastIndexOf('\n') + 1);
    return line.substring(Math.max(0, line.length() - 24));
  }
}
