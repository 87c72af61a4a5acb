// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.output;

import io.rhizome.text.Printable;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Left-aligned columns, two spaces apart. */
public final class Table {
  private static final int PAGE_WIDTH = 120;
  private static final int MAX_NAMES = 32;
  private static final int FEW_NAMES = 4;

  private final List<List<String>> rows = new ArrayList<>();
  private final int[] widths;

  public Table(String... header) {
    widths = new int[header.length];
    row(header);
  }

  /** Joins the names in a cell. A list that would fill the screen is cut to its first few. */
  public static String cell(List<String> names, String separator) {
    return names.size() <= MAX_NAMES
        ? String.join(separator, names)
        : String.join(separator, names.subList(0, FEW_NAMES))
            + " and "
            + (names.size() - FEW_NAMES)
            + " more";
  }

  /** Adds one row of as many cells as the header; an empty cell shows as a dash. */
  public void row(String... cells) {
    List<String> row =
        Arrays.stream(cells).map(cell -> cell.isEmpty() ? "-" : Printable.escape(cell)).toList();
    for (int column = 0; column < widths.length; column++) {
      widths[column] = Math.max(widths[column], row.get(column).length());
    }
    rows.add(row);
  }

  public void print(PrintWriter out) {
    rows.forEach(row -> out.println(start(row) + last(row)));
  }

  /** Prints the table, wrapping the last column to fit 120 characters. */
  public void printWrapped(PrintWriter out) {
    for (List<String> row : rows) {
      String start = start(row);
      String rest = last(row);
      int lastWidth = Math.max(PAGE_WIDTH - start.length(), PAGE_WIDTH / 4);
      while (rest.length() > lastWidth) {
        int space = rest.lastIndexOf(' ', lastWidth);
        int end = space <= 0 ? lastWidth : space;
        out.println(start + rest.substring(0, end));
        rest = rest.substring(end).stripLeading();
        start = " ".repeat(start.length());
      }
      out.println(start + rest);
    }
  }

  private static String last(List<String> row) {
    return row.get(row.size() - 1);
  }

  /** All cells but the last, each as wide as its column. */
  private String start(List<String> row) {
    StringBuilder start = new StringBuilder();
    for (int column = 0; column < row.size() - 1; column++) {
      String cell = row.get(column);
      start.append(cell).append(" ".repeat(widths[column] - cell.length() + 2));
    }
    return start.toString();
  }
}
