// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.text.Excerpt;
import io.rhizome.text.InputException;
import io.rhizome.text.table.SavedNumbers;
import io.rhizome.text.table.SavedTable;
import io.rhizome.text.table.SavedTable.Row;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/** Reads the cells of a table by column. The column -1 stands for one that the table lacks. */
final class TableCells {
  private final SavedTable table;
  private final SavedNumbers numbers;

  TableCells(SavedTable table) {
    this.table = table;
    this.numbers = new SavedNumbers(table.name(), table.separator());
  }

  int column(String... keys) {
    return table.indexOf(List.of(keys)).orElse(-1);
  }

  /** Reads the table once, to learn how these columns write their numbers. */
  void observe(int... numeric) throws IOException {
    forEach(
        row -> {
          for (int column : numeric) {
            numbers.observe(text(row, column));
          }
        });
  }

  void forEach(Consumer<Row> action) throws IOException {
    try (SavedTable.Cursor rows = table.open()) {
      for (Row row = rows.next(); row != null; row = rows.next()) {
        action.accept(row);
      }
    }
  }

  String text(Row row, int column) {
    return column < 0 ? "" : row.cells().get(column);
  }

  double number(Row row, int column) {
    return numbers.parse(text(row, column), row.line(), table.columns().get(column));
  }

  /** Returns a number from 0 to {@code max}, or {@code absent} if there is no such column. */
  double amount(Row row, int column, double absent, double max) {
    double value = column < 0 ? absent : number(row, column);
    if (value < 0 || value > max) {
      throw refusal(row, column, "is out of range; write a number from 0 to %.0f".formatted(max));
    }
    return value;
  }

  /** Returns a whole number, or 0 if there is no such column. */
  int count(Row row, int column) {
    double value = amount(row, column, 0, Integer.MAX_VALUE);
    if (value != Math.rint(value)) {
      throw refusal(row, column, "is no whole number; write it without separators");
    }
    return (int) value;
  }

  InputException refusal(Row row, int column, String cause) {
    return new InputException(
        "%s:%d: %s %s %s"
            .formatted(
                table.name(),
                row.line(),
                table.columns().get(column),
                Excerpt.of(text(row, column)),
                cause));
  }
}
