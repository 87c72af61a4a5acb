// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.text.InputException;
import io.rhizome.text.table.SavedRows;
import io.rhizome.text.table.SavedTable;
import io.rhizome.text.table.SavedTable.Row;
import io.rhizome.text.table.SavedText;
import java.io.BufferedReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The cells of a matrix file, before titles, names and values are told apart.
 *
 * @param separator a space stands for any run of white space
 * @param rows the rows that are not empty, without empty columns at the left and right
 * @param laterRows the rows of a Markdown page that follow its first table, in other tables
 */
record MatrixGrid(char separator, List<Row> rows, long laterRows) {
  /** Bounds the memory to that of a square matrix of 2,000 places. */
  private static final int MAX_CELLS = 4_100_000;

  /** The line below the header of a Markdown table. */
  private static final Pattern RULE = Pattern.compile("(?=.*\\|)(?=.*---)[ |:-]+");

  private static final Pattern EMPHASIS = Pattern.compile("\\*\\*|`");

  static MatrixGrid read(SavedText file) throws IOException {
    String head = file.head();
    if (LatencyJson.isJson(head)) {
      return new MatrixGrid(',', LatencyJson.pairs(file), 0);
    }
    if (head.lines().anyMatch(RULE.asMatchPredicate())) {
      return markdown(file);
    }
    SavedRows saved = SavedRows.of(file);
    List<Row> rows = new ArrayList<>();
    long cells = 0;
    try (SavedTable.Cursor cursor = saved.open()) {
      for (Row row = cursor.next(); row != null; row = cursor.next()) {
        cells += row.cells().size();
        requireBounded(file, cells);
        rows.add(row);
      }
    }
    return new MatrixGrid(saved.separator(), trimmed(rows), 0);
  }

  static void requireBounded(SavedText file, long cells) {
    if (cells > MAX_CELLS) {
      throw new InputException(
          "%s: has more than %d cells; keep only the places that you need"
              .formatted(file.name(), MAX_CELLS));
    }
  }

  /** Reads the first table of a page, with the line above it as its title. */
  private static MatrixGrid markdown(SavedText file) throws IOException {
    List<Row> rows = new ArrayList<>();
    boolean begun = false;
    long number = 0;
    long cells = 0;
    try (BufferedReader text = file.open()) {
      for (String line = text.readLine();
          line != null && (!begun || line.contains("|"));
          line = text.readLine()) {
        number++;
        if (RULE.matcher(line).matches()) {
          begun = true;
          rows.subList(0, Math.max(0, rows.size() - 2)).clear();
        } else if (!line.isBlank()) {
          String inner = EMPHASIS.matcher(line).replaceAll("").strip().replaceAll("^\\||\\|$", "");
          Row row = new Row(number, Stream.of(inner.split("\\|", -1)).map(String::strip).toList());
          rows.add(row);
          cells += row.cells().size();
          requireBounded(file, cells);
        }
      }
      long later =
          text.lines().filter(line -> line.contains("|") && !RULE.matcher(line).matches()).count();
      return new MatrixGrid('|', rows, later);
    }
  }

  private static List<Row> trimmed(List<Row> rows) {
    int left = Integer.MAX_VALUE;
    int right = 0;
    for (Row row : rows) {
      for (int i = 0; i < row.cells().size(); i++) {
        if (!row.cells().get(i).isEmpty()) {
          left = Math.min(left, i);
          right = Math.max(right, i + 1);
        }
      }
    }
    List<Row> trimmed = new ArrayList<>();
    for (Row row : rows) {
      trimmed.add(
          new Row(row.line(), row.cells().subList(left, Math.min(right, row.cells().size()))));
    }
    return trimmed;
  }
}
