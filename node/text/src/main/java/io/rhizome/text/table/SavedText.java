// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text.table;

import io.rhizome.text.ConfigException;
import io.rhizome.text.TextEncoding;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.Writer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * A text file of any size, in an encoding that editors and spreadsheets save: UTF-8, UTF-16 or
 * Windows-1252.
 *
 * @param name the name used in messages
 */
public record SavedText(String name, Path path, Charset charset) {
  /** Bounds the memory for one line or row. */
  public static final int MAX_ROW_CHARACTERS = 4 << 20;

  private static final Charset WINDOWS = Charset.forName("windows-1252");
  private static final int BLOCK_CHARACTERS = 8 << 10;

  /** Decoders put this in place of what they cannot decode. */
  private static final char REPLACEMENT = '\ufffd';

  /**
   * Reads the whole file to find its encoding, since only its last line may tell.
   *
   * @param warn is told if the encoding is a guess
   */
  public static SavedText of(String name, Path path, Consumer<String> warn) throws IOException {
    SavedText marked = new SavedText(name, path, TextEncoding.of(start(path)));
    Survey survey = marked.survey();
    if (survey.firstReplaced == 0 || marked.isWellFormed()) {
      return marked;
    }
    SavedText windows = new SavedText(name, path, WINDOWS);
    if (survey.beyondAscii
        || TextEncoding.markBytes(start(path)) > 0
        || !marked.charset.equals(StandardCharsets.UTF_8)
        || !windows.isWellFormed()) {
      throw new ConfigException(
          "%s:%d: is not %s text, or mixes encodings; save the file as UTF-8"
              .formatted(name, survey.firstReplaced, marked.charset));
    }
    warn.accept(
        "warning: %s:%d: is not UTF-8, so the file is read as Windows-1252; if its language is not Western European, save it as UTF-8"
            .formatted(name, survey.firstReplaced));
    return windows;
  }

  private static byte[] start(Path path) throws IOException {
    try (InputStream in = Files.newInputStream(path)) {
      return in.readNBytes(TextEncoding.MAX_MARK_BYTES);
    }
  }

  /** Returns the first characters of a file, well enough to tell its format. */
  public static String head(Path path) throws IOException {
    return new SavedText("", path, TextEncoding.of(start(path))).head();
  }

  /** Returns the first characters, which hold a table's header. */
  public String head() throws IOException {
    try (InputStream in = afterMark()) {
      return new String(in.readNBytes(1 << 20), charset);
    }
  }

  /** Opens the text, without its byte-order mark. */
  public BufferedReader open() throws IOException {
    return new BufferedReader(new InputStreamReader(afterMark(), charset));
  }

  private InputStream afterMark() throws IOException {
    int mark = TextEncoding.markBytes(start(path));
    InputStream in = Files.newInputStream(path);
    in.skipNBytes(mark);
    return in;
  }

  private boolean isWellFormed() throws IOException {
    try (Reader text = new InputStreamReader(afterMark(), charset.newDecoder())) {
      text.transferTo(Writer.nullWriter());
      return true;
    } catch (CharacterCodingException e) {
      return false;
    }
  }

  /**
   * What a lenient decoder makes of the file.
   *
   * @param firstReplaced the first line with a {@link #REPLACEMENT}; 0 if there is none
   * @param beyondAscii whether another character is not ASCII
   */
  private record Survey(long firstReplaced, boolean beyondAscii) {}

  /** Also refuses binary files, and lines that are too long. */
  private Survey survey() throws IOException {
    long line = 1;
    long firstReplaced = 0;
    int lineLength = 0;
    boolean beyondAscii = false;
    char[] block = new char[BLOCK_CHARACTERS];
    try (Reader text = open()) {
      for (int read = text.read(block); read >= 0; read = text.read(block)) {
        for (int i = 0; i < read; i++) {
          char c = block[i];
          if (c == 0) {
            throw new ConfigException(
                "%s:%d: has a zero byte, so it is not text in UTF-8 or UTF-16; save a workbook as CSV UTF-8, and put images or recordings into a directory"
                    .formatted(name, line));
          }
          lineLength = c == '\n' || c == '\r' ? 0 : lineLength + 1;
          if (lineLength > MAX_ROW_CHARACTERS) {
            throw new ConfigException(
                "%s:%d: has more than %d characters; split it"
                    .formatted(name, line, MAX_ROW_CHARACTERS));
          }
          firstReplaced = firstReplaced == 0 && c == REPLACEMENT ? line : firstReplaced;
          beyondAscii |= c > 0x7f && c != REPLACEMENT;
          line += c == '\n' ? 1 : 0;
        }
      }
    }
    return new Survey(firstReplaced, beyondAscii);
  }
}
