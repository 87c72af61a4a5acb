// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import io.rhizome.text.table.SavedText;
import java.io.BufferedReader;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A text file with one text on each line. */
record LineRows(SavedText file) implements TextRows {
  @Override
  public List<String> columns() {
    return List.of("text");
  }

  @Override
  public Cursor open() throws IOException {
    BufferedReader lines = file.open();
    return new Cursor() {
      private long number;

      @Override
      public @Nullable Row next() throws IOException {
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
          number++;
          // Files that were joined keep their byte-order marks.
          String text = line.substring(line.startsWith("\ufeff") ? 1 : 0).strip();
          if (!text.isEmpty()) {
            return new Row(number, List.of(text), text, "");
          }
        }
        return null;
      }

      @Override
      public void close() throws IOException {
        lines.close();
      }
    };
  }
}
