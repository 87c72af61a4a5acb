// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import java.util.ArrayList;
import java.util.List;

/**
 * A text table. The first column is left-aligned and the others are right-aligned. Not thread-safe.
 */
public final class ReportTable {
  private static final String GAP = "  ";

  private final List<List<String>> rows = new ArrayList<>();

  /** Creates a table with the given column headings. */
  public ReportTable(String... headings) {
    rows.add(List.of(headings));
  }

  /**
   * Adds a row. Throws {@link IllegalArgumentException} unless the row has one cell per heading.
   */
  public ReportTable row(Object... cells) {
    if (cells.length != rows.get(0).size()) {
      throw new IllegalArgumentException(
          cells.length + " cells under " + rows.get(0).size() + " headings");
    }
    List<String> row = new ArrayList<>();
    for (Object cell : cells) {
      row.add(String.valueOf(cell));
    }
    rows.add(row);
    return this;
  }

  /** Formats the table as indented, newline-terminated lines. */
  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    for (List<String> row : rows) {
      StringBuilder line = new StringBuilder();
      for (int column = 0; column < row.size(); column++) {
        String padding = " ".repeat(width(column) - row.get(column).length());
        line.append(GAP);
        line.append(column == 0 ? row.get(column) + padding : padding + row.get(column));
      }
      text.append(line.toString().stripTrailing()).append('\n');
    }
    return text.toString();
  }

  private int width(int column) {
    return rows.stream().mapToInt(row -> row.get(column).length()).max().orElse(0);
  }
}
