// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import static io.rhizome.node.executor.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.Patience;
import io.rhizome.node.executor.SpareCores;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(Patience.LIMIT_SECONDS)
class RowHandoverTest {
  private static final int ROWS = 40;

  /** Four such rows fill a band. */
  private static final int ROW_BYTES = 64 << 10;

  private final CompletableFuture<Thread> helper = new CompletableFuture<>();

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 7, 39})
  void aHelperTakesOverAtAnyRow(int first) throws Exception {
    List<Integer> rows = new ArrayList<>();
    List<Thread> threads = new ArrayList<>();

    run(
        into -> decode(first, into),
        row -> {
          rows.add((int) row[ROW_BYTES - 1]);
          threads.add(Thread.currentThread());
        });

    assertThat(rows).isEqualTo(IntStream.range(0, ROWS).boxed().toList());
    assertThat(threads.subList(first, ROWS)).containsOnly(helper.get());
  }

  @Test
  void aDamagedImageEndsTheHelper() {
    RowHandover.Decoder damaged =
        into -> {
          decode(0, into);
          throw new ImageException("damaged");
        };

    assertThatThrownBy(() -> run(damaged, row -> {})).hasCauseInstanceOf(ImageException.class);
  }

  @Test
  void aFailedHelperDoesNotBlockTheDecoder() {
    RowSink broken =
        row -> {
          throw new IllegalStateException("broken");
        };

    assertThatThrownBy(() -> run(into -> decode(0, into), broken)).hasRootCauseMessage("broken");
  }

  private void decode(int firstHelped, RowSink into) {
    byte[] row = new byte[ROW_BYTES];
    for (int y = 0; y < ROWS; y++) {
      if (y == firstHelped) {
        helper.join().start();
        await().until(() -> helper.join().getState() == Thread.State.WAITING);
      }
      row[ROW_BYTES - 1] = (byte) y;
      into.accept(row);
    }
  }

  private void run(RowHandover.Decoder decoder, RowSink sink) throws Exception {
    FutureTask<Boolean> task =
        new FutureTask<>(() -> {
          RowHandover.run(decoder, ROWS, ROW_BYTES, sink);
          return true;
        });
    new Worker(task).start();
    task.get();
  }

  /** Gives the second piece to a thread that the test starts. */
  private final class Worker extends Thread implements SpareCores.Sharing {
    Worker(Runnable task) {
      super(task);
    }

    @Override
    public void share(int count, IntConsumer piece) {
      var second =
          CompletableFuture.runAsync(
              () -> piece.accept(1), task -> helper.complete(new Thread(task)));
      piece.accept(0);
      second.join();
    }
  }
}
