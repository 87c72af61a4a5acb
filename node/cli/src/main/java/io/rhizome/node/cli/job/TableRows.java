// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.text.table.SavedTable;
import io.rhizome.text.table.SavedText;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The texts in one column of a table. */
record TableRows(SavedTable table) implements TextRows {
  /** Finds the header. Refuses an empty name with a list of the columns. */
  static TableRows of(SavedText file, String column) throws IOException {
    String absent =
        column.isBlank()
            ? "name the column of texts with --column"
            : "has no header with a column '%s'".formatted(column);
    return new TableRows(SavedTable.withColumn(file, column, absent));
  }

  @Override
  public List<String> columns() {
    return table.columns();
  }

  @Override
  public Cursor open() throws IOException {
    return open(table, cells -> cells.get(table.foundColumn()));
  }

  /** Opens a table's rows, each with the text that the function makes of its cells. */
  static Cursor open(SavedTable table, Function<List<String>, String> text) throws IOException {
    SavedTable.Cursor rows = table.open();
    Cursor direct =
        new Cursor() {
          @Override
          public @Nullable Row next() throws IOException {
            SavedTable.Row row = rows.next();
            return row == null
                ? null
                : new Row(row.line(), row.cells(), text.apply(row.cells()), "");
          }

          @Override
          public void close() throws IOException {
            rows.close();
          }
        };
    return new ReadAheadCursor(direct);
  }
}
