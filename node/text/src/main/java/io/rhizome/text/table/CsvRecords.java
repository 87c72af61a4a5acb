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
import org.jspecify.annotations.Nullable;

/** Splits text into the records of RFC 4180, with any separator. Skips empty records. */
public final class CsvRecords implements Closeable {
  private final String name;
  private final CsvParser csv;
  private long line;

  /** Reads the text; {@code name} is the file's name in messages. */
  public CsvRecords(String name, Reader text, char separator) throws IOException {
    CsvFactory factory =
        CsvFactory.builder()
            .streamReadConstraints(
                StreamReadConstraints.builder()
                    .maxStringLength(SavedText.MAX_ROW_CHARACTERS)
                    .build())
            .enable(CsvParser.Feature.TRIM_SPACES)
            .build();
    this.name = name;
    this.csv = factory.createParser(text);
    csv.setSchema(CsvSchema.emptySchema().withColumnSeparator(separator));
  }

  /** Returns the cells of the next record, or null at the end. */
  public @Nullable List<String> next() throws IOException {
    List<String> cells = new ArrayList<>();
    long characters = 0;
    try {
      for (JsonToken token = csv.nextToken(); token != null; token = csv.nextToken()) {
        if (token == JsonToken.START_ARRAY) {
          line = csv.currentLocation().getLineNr();
          cells.clear();
          characters = 0;
        } else if (token == JsonToken.VALUE_STRING) {
          cells.add(csv.getText().replace("\r\n", "\n").replace('\r', '\n').strip());
          characters += 1 + csv.getTextLength();
          if (characters > SavedText.MAX_ROW_CHARACTERS) {
            throw malformed("it is too long");
          }
        } else if (cells.stream().anyMatch(cell -> !cell.isEmpty())) {
          return cells;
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
