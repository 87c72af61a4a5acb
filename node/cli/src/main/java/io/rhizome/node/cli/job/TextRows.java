// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/** A file with one text in each row. Its rows can be read many times, one row at a time. */
interface TextRows {
  /** The names of the file's own columns. */
  List<String> columns();

  /** Opens the rows that are not empty. */
  Cursor open() throws IOException;

  /** A position in the rows. */
  interface Cursor extends Closeable {
    /** Returns the next row, or null at the end. */
    @Nullable Row next() throws IOException;
  }

  /**
   * One row.
   *
   * @param line the line in which it begins
   * @param cells one for each column
   * @param text the model's input; a row in which it is blank is no item of the job
   * @param ownId the id that the file gives the row; empty if it gives none
   */
  record Row(long line, List<String> cells, String text, String ownId) {
    /** The id of the request, by which a result is known to belong to this row. */
    String id() {
      CRC32 checksum = new CRC32();
      checksum.update(text.getBytes(StandardCharsets.UTF_8));
      return ownId.isEmpty()
          ? "text-" + HexFormat.of().toHexDigits((int) checksum.getValue())
          : ownId;
    }
  }
}
