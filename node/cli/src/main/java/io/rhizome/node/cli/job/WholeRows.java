// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.text.table.SavedTable;
import io.rhizome.text.table.SavedText;
import java.io.IOException;
import java.util.List;

/** The rows of a table whose cells all may be inputs. A row's text only identifies it. */
record WholeRows(SavedText file, SavedTable table) implements TextRows {
  @Override
  public List<String> columns() {
    return table.columns();
  }

  @Override
  public Cursor open() throws IOException {
    // The ids of stored jobs are checksums of this form.
    return TableRows.open(table, cells -> "[" + String.join(", ", cells) + "]");
  }
}
