// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Reads user-written text files of up to 4 MiB with a {@link TextReader}. */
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
    try {
      return TextReader.readAll(new ByteArrayInputStream(content));
    } catch (NotTextException e) {
      throw new InputException(e.messageFor(name), e);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
