// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ReadAheadCursorTest {
  /** Four such rows fill a batch. */
  private static final String CELL = "x".repeat(256 << 10);

  private static final class Source implements TextRows.Cursor {
    private final int rows;
    private final @Nullable IOException fault;
    int read;
    boolean closed;

    Source(int rows, @Nullable IOException fault) {
      this.rows = rows;
      this.fault = fault;
    }

    @Override
    public TextRows.@Nullable Row next() throws IOException {
      if (read < rows) {
        return new TextRows.Row(++read, List.of(CELL), CELL, "");
      }
      if (fault != null) {
        throw fault;
      }
      return null;
    }

    @Override
    public void close() {
      closed = true;
    }
  }

  private static void expectRows(TextRows.Cursor cursor, int rows) throws IOException {
    for (int line = 1; line <= rows; line++) {
      assertThat(Objects.requireNonNull(cursor.next()).line()).isEqualTo(line);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3, 4, 9})
  void givesAllRowsInOrderAndThenStaysAtTheEnd(int rows) throws IOException {
    try (TextRows.Cursor cursor = new ReadAheadCursor(new Source(rows, null))) {
      expectRows(cursor, rows);
      assertThat(cursor.next()).isNull();
      assertThat(cursor.next()).isNull();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3, 4, 9})
  void throwsAFaultAfterTheRowsBeforeIt(int rows) throws IOException {
    IOException fault = new IOException("the disk failed");
    try (TextRows.Cursor cursor = new ReadAheadCursor(new Source(rows, fault))) {
      expectRows(cursor, rows);
      assertThatThrownBy(cursor::next).isSameAs(fault);
    }
  }

  @Test
  void readsOnlyOneBatchAheadAndClosesItsSource() throws IOException {
    Source source = new Source(1_000, null);
    try (TextRows.Cursor cursor = new ReadAheadCursor(source)) {
      expectRows(cursor, 1);
    }

    assertThat(source.read).isEqualTo(8);
    assertThat(source.closed).isTrue();
  }
}
