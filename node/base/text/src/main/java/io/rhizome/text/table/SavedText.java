// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text.table;

import io.rhizome.text.ConfigException;
import io.rhizome.text.NotTextException;
import io.rhizome.text.TextReader;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A text file of any size, which can be read many times.
 *
 * @param name the name used in messages
 */
public record SavedText(String name, Path path) {
  /** Bounds the memory for one line or row. */
  public static final int MAX_ROW_CHARACTERS = 4 << 20;

  private static final int BLOCK_CHARACTERS = 8 << 10;
  private static final int HEAD_CHARACTERS = 1 << 20;

  /** Reads the whole file, and refuses it if it is no text or a line is too long. */
  public static SavedText of(String name, Path path) throws IOException {
    char[] block = new char[BLOCK_CHARACTERS];
    try (TextReader text = new TextReader(Files.newInputStream(path))) {
      while (text.read(block) >= 0) {
        if (text.column() > MAX_ROW_CHARACTERS) {
          throw new ConfigException(
              "%s:%d: has more than %d characters; split it"
                  .formatted(name, text.line(), MAX_ROW_CHARACTERS));
        }
      }
    } catch (NotTextException e) {
      throw new ConfigException(e.messageFor(name), e);
    }
    return new SavedText(name, path);
  }

  /** Returns the first characters, which tell the format and hold a table's header. */
  public String head() throws IOException {
    StringBuilder head = new StringBuilder();
    char[] block = new char[BLOCK_CHARACTERS];
    try (Reader text = open()) {
      for (int read = 0; read >= 0 && head.length() < HEAD_CHARACTERS; read = text.read(block)) {
        head.append(block, 0, read);
      }
    } catch (NotTextException e) {
      throw new ConfigException(e.messageFor(name), e);
    }
    return head.toString();
  }

  /** Opens the text. */
  public BufferedReader open() throws IOException {
    return new BufferedReader(new TextReader(Files.newInputStream(path)));
  }
}
