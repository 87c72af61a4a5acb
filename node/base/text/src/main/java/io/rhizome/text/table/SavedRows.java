// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text.table;

import io.rhizome.text.table.SavedTable.Cursor;
import io.rhizome.text.table.SavedTable.Row;
import java.io.IOException;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The rows of a table whose columns have no known names, such as a matrix or an edge list. A row
 * that begins with {@code #} or {@code %} is a comment.
 *
 * @param quoted false if a quote is a character like any other
 */
public record SavedRows(SavedText file, char separator, boolean quoted) {
  /** A comma comes last, because it may be a decimal comma. */
  private static final String SEPARATORS = "\t;|,";

  /** Quoted cells and NetworkX's attributes may hold any separator. */
  private static final Pattern ENCLOSED = Pattern.compile("\"[^\"]*+\"|\\{[^{}]*+}");

  /** Finds a number such as {@code 0,5} that white space divides from the rest of its line. */
  private static final Pattern SPACED_DECIMAL =
      Pattern.compile("(?<!\\S)[+-]?[0-9.]++,[0-9][^\\s,;|]*+(?!\\S)");

  private static final int SAMPLED_LINES = 100;

  /** Takes the first separator that at least half of the lines have, or else white space. */
  public static SavedRows of(SavedText file) throws IOException {
    String head = file.head();
    List<String> lines =
        head.lines()
            .filter(line -> !line.isBlank() && !isComment(line.strip()))
            .limit(SAMPLED_LINES)
            .map(line -> ENCLOSED.matcher(line).replaceAll(""))
            .map(line ->
                line.strip().contains(" ") ? SPACED_DECIMAL.matcher(line).replaceAll("0") : line)
            .toList();
    int needed = lines.size() < 2 ? 1 : Math.max(2, lines.size() / 2);
    String declared = CsvRecords.declaredSeparator(head);
    int separator =
        declared.isEmpty()
            ? SEPARATORS
                .chars()
                .filter(c -> lines.stream().filter(line -> line.indexOf(c) >= 0).count() >= needed)
                .findFirst()
                .orElse(CsvRecords.SPACES)
            : declared.charAt(0);
    return new SavedRows(file, (char) separator, true);
  }

  /** A spreadsheet writes {@code #N/A} for a missing value. */
  private static boolean isComment(String start) {
    return start.startsWith("%")
        || (start.startsWith("#") && !start.regionMatches(true, 0, "#n/a", 0, 4));
  }

  /** Opens the rows, each with as many cells as it has. They can be read many times. */
  public Cursor open() throws IOException {
    long skipped = CsvRecords.declaredSeparator(file.head()).isEmpty() ? 0 : 1;
    CsvRecords records = new CsvRecords(file.name(), file.open(), separator, quoted);
    return new Cursor() {
      @Override
      public @Nullable Row next() throws IOException {
        for (List<String> cells = records.next(); cells != null; cells = records.next()) {
          if (records.line() > skipped && !isComment(cells.get(0))) {
            return new Row(records.line(), cells);
          }
        }
        return null;
      }

      @Override
      public void close() throws IOException {
        records.close();
      }
    };
  }
}
