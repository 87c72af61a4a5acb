// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import com.google.common.base.Throwables;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * Reads the next batch of rows on a second thread, because splitting a table into cells takes about
 * as long as using them. A fault is thrown after the rows that precede it. Not thread-safe.
 */
final class ReadAheadCursor implements TextRows.Cursor {
  /** A batch ends at this estimate of its memory. Two batches exist at a time. */
  private static final long BATCH_BYTES = 1 << 20;

  private static final int STRING_OVERHEAD_BYTES = 48;

  private final TextRows.Cursor source;
  private final ExecutorService reader = Executors.newSingleThreadExecutor();
  private Batch current = new Batch(new ArrayDeque<>(), false, null);
  private CompletableFuture<Batch> coming;

  private record Batch(Queue<TextRows.Row> rows, boolean last, @Nullable Exception fault) {}

  /** Takes the source over, and closes it with this cursor. */
  ReadAheadCursor(TextRows.Cursor source) {
    this.source = source;
    coming = CompletableFuture.supplyAsync(this::readBatch, reader);
  }

  private Batch readBatch() {
    Queue<TextRows.Row> rows = new ArrayDeque<>();
    try {
      long bytes = 0;
      while (bytes < BATCH_BYTES) {
        TextRows.Row row = source.next();
        if (row == null) {
          return new Batch(rows, true, null);
        }
        rows.add(row);
        for (String cell : row.cells()) {
          bytes += STRING_OVERHEAD_BYTES + cell.length();
        }
      }
      return new Batch(rows, false, null);
    } catch (IOException | RuntimeException e) {
      return new Batch(rows, true, e);
    }
  }

  @Override
  public TextRows.@Nullable Row next() throws IOException {
    if (current.rows().isEmpty() && !current.last()) {
      current = coming.join();
      if (!current.last()) {
        coming = CompletableFuture.supplyAsync(this::readBatch, reader);
      }
    }
    Exception fault = current.fault();
    if (fault != null && current.rows().isEmpty()) {
      Throwables.throwIfUnchecked(fault);
      throw (IOException) fault;
    }
    return current.rows().poll();
  }

  @Override
  public void close() throws IOException {
    reader.shutdown();
    try (source) {
      var _ = coming.join();
    }
  }
}
