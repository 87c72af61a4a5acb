// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text.table;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.dataformat.csv.CsvFactory;
import com.fasterxml.jackson.dataformat.csv.CsvParser;
import com.fasterxml.jackson.dataformat.csv.CsvSchema;
import io.rhizome.text.ConfigException;
import java.io.Closeable;
import java.io.IOException;
import java.io.Reader;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Splits every table into records, as RFC 4180 does but with any separator. Skips empty records.
 */
public final class CsvRecords implements Closeable {
  /** This separator stands for any run of white space. Such a table has no quotes. */
  public static final char SPACES = ' ';

  /** No text has this character, so each row is one cell. */
  static final char NO_SEPARATOR = 0;

  private static final Pattern DECLARED =
      Pattern.compile("\"?sep=(.)\"?[\r\n]", Pattern.CASE_INSENSITIVE);
  private static final Pattern WHITE_SPACE = Pattern.compile("\\s+");

  private static final CsvFactory CSV =
      CsvFactory.builder()
          .streamReadConstraints(
              StreamReadConstraints.builder().maxStringLength(SavedText.MAX_ROW_CHARACTERS).build())
          .enable(CsvParser.Feature.TRIM_SPACES)
          .build();

  private final String name;
  private final boolean spaced;
  private final CsvParser csv;
  private long line;

  /** The cell count of the last record, which the next one probably has too. */
  private int width;

  /** Reads the text; {@code name} is the file's name in messages. */
  public CsvRecords(String name, Reader text, char separator) throws IOException {
    this(name, text, separator, true);
  }

  CsvRecords(String name, Reader text, char separator, boolean quoted) throws IOException {
    this.name = name;
    this.csv = CSV.createParser(text);
    this.spaced = separator == SPACES;
    CsvSchema schema =
        CsvSchema.emptySchema().withColumnSeparator(spaced ? NO_SEPARATOR : separator);
    csv.setSchema(quoted && !spaced ? schema : schema.withoutQuoteChar());
  }

  /**
   * Returns the separator that a first line such as {@code sep=;} names; empty if there is none.
   */
  static String declaredSeparator(String head) {
    Matcher declared = DECLARED.matcher(head);
    return declared.lookingAt() ? declared.group(1) : "";
  }

  /** Returns the cells of the next record, or null at the end. */
  public @Nullable List<String> next() throws IOException {
    List<String> cells = new ArrayList<>(width);
    long characters = 0;
    boolean hasText = false;
    try {
      for (JsonToken token = csv.nextToken(); token != null; token = csv.nextToken()) {
        if (token == JsonToken.START_ARRAY) {
          line = csv.currentLocation().getLineNr();
          cells.clear();
          characters = 0;
        } else if (token == JsonToken.VALUE_STRING) {
          String cell = csv.getText();
          characters += 1 + cell.length();
          if (cell.indexOf('\r') >= 0) {
            cell = cell.replace("\r\n", "\n").replace('\r', '\n');
          }
          cell = cell.strip();
          cells.add(cell);
          hasText |= !cell.isEmpty();
          if (characters > SavedText.MAX_ROW_CHARACTERS) {
            throw malformed("it is too long");
          }
        } else if (hasText) {
          width = cells.size();
          return spaced ? List.of(WHITE_SPACE.split(cells.get(0), -1)) : cells;
        }
      }
      return null;
    } catch (JsonProcessingException e) {
      throw malformed(String.valueOf(e.getOriginalMessage()).split(" \\(|:", 2)[0]);
    }
  }

  /** The line in which the last record begins. */
  public long line() {
    return line;
  }

  private ConfigException malformed(String cause) {
    return new ConfigException(
        "%s:%d: the row cannot be read (%s); a cell that begins with a quote must end with one, and double those within it"
            .formatted(name, line, cause));
  }

  @Override
  public void close() throws IOException {
    csv.close();
  }
}
