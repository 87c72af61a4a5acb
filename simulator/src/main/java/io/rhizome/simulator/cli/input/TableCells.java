// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.input;

import io.rhizome.text.Excerpt;
import io.rhizome.text.InputException;
import io.rhizome.text.table.ColumnName;
import io.rhizome.text.table.SavedNumbers;
import io.rhizome.text.table.SavedRows;
import io.rhizome.text.table.SavedTable;
import io.rhizome.text.table.SavedTable.Row;
import io.rhizome.text.table.SavedText;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Reads the cells of a table by column. The column -1 stands for one that the table lacks. */
final class TableCells {
  private final String file;
  private final List<String> columns;
  private final RowSource source;
  private final SavedNumbers numbers;
  private final BitSet used = new BitSet();
  private final FileSummary summary;
  private long rows;

  private interface RowSource {
    void forEach(Consumer<Row> action) throws IOException;
  }

  private TableCells(String file, char separator, List<String> columns, RowSource source) {
    this.file = file;
    this.columns = columns;
    this.source = source;
    this.summary = new FileSummary(file);
    this.numbers = new SavedNumbers(file, separator);
  }

  static TableCells of(SavedTable table) {
    return new TableCells(
        table.name(),
        table.separator(),
        table.columns(),
        action -> {
          try (SavedTable.Cursor cursor = table.open()) {
            cursor.forEach(action);
          }
        });
  }

  /** Reads the rows below a header that was found among them. */
  static TableCells below(SavedRows rows, Row header) {
    String file = rows.file().name();
    SavedTable.Header names =
        new SavedTable.Header(rows.separator(), header.line(), header.cells());
    return new TableCells(
        file,
        rows.separator(),
        header.cells(),
        action -> {
          try (SavedTable.Cursor cursor = rows.open()) {
            cursor.forEach(row ->
                Optional.ofNullable(names.row(file, row.line(), row.cells())).ifPresent(action));
          }
        });
  }

  /** Reads a file without header, whose rows begin with these columns. */
  static TableCells withoutHeader(SavedRows rows, List<String> columns, int maxCells) {
    String file = rows.file().name();
    return new TableCells(
        file,
        rows.separator(),
        columns,
        action -> {
          try (SavedTable.Cursor cursor = rows.open()) {
            for (Row row = cursor.next(); row != null; row = cursor.next()) {
              int size = row.cells().size();
              if (size < columns.size() || size > maxCells) {
                throw new InputException(
                    "%s:%d: has %d cells; write %s"
                        .formatted(file, row.line(), size, String.join(", ", columns)));
              }
              action.accept(row);
            }
          }
        });
  }

  /** Reads a file without header and quotes, whose cells are separated by tabs. */
  static TableCells ofTabs(SavedText text, List<String> columns) {
    return withoutHeader(new SavedRows(text, '\t', false), columns, columns.size());
  }

  List<String> columns() {
    return columns;
  }

  /** Returns the column with the first of the {@link ColumnName#key keys} present, to use it. */
  int column(String... keys) {
    return use(find(keys));
  }

  /** Like {@link #column}, but does not count the column as used. */
  int find(String... keys) {
    List<String> present = columns.stream().map(name -> ColumnName.of(name).key()).toList();
    return Stream.of(keys)
        .mapToInt(present::indexOf)
        .filter(index -> index >= 0)
        .findFirst()
        .orElse(-1);
  }

  /** Returns the column that a user named, and refuses a name that the table lacks. */
  int namedColumn(String name) {
    int column =
        use(columns.contains(name) ? columns.indexOf(name) : find(ColumnName.of(name).key()));
    if (column < 0) {
      throw new InputException("%s: has no column '%s'; it has %s".formatted(file, name, columns));
    }
    return column;
  }

  int use(int column) {
    if (column >= 0) {
      used.set(column);
    }
    return column;
  }

  /** Returns the names of the columns that are not used. */
  List<String> ignored() {
    return IntStream.range(0, columns.size())
        .filter(column -> !used.get(column))
        .mapToObj(columns::get)
        .filter(name -> !name.isEmpty())
        .toList();
  }

  /** Returns a summary with the columns, and the rows of the last pass. Call it once. */
  FileSummary summarize() {
    summary.addRows(rows);
    summary.setColumns(used.stream().mapToObj(columns::get).toList(), ignored());
    return summary;
  }

  /** Reads the table once, to learn how these columns write their numbers. */
  void observe(int... numeric) throws IOException {
    forEach(row -> {
      for (int column : numeric) {
        numbers.observe(text(row, column));
      }
    });
  }

  void forEach(Consumer<Row> action) throws IOException {
    rows = 0;
    source.forEach(action.andThen(row -> rows++));
  }

  String text(Row row, int column) {
    return column < 0 ? "" : row.cells().get(column);
  }

  /** Returns the name of a site or a model, and notes its line for later messages. */
  String name(Row row, int column) {
    String name = text(row, column);
    summary.noteName(name, row.line());
    return name;
  }

  double number(Row row, int column) {
    return numbers.parse(text(row, column), row.line(), columns.get(column));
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
                file, row.line(), columns.get(column), Excerpt.of(text(row, column)), cause));
  }
}
