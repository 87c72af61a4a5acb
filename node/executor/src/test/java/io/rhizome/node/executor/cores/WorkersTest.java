// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.cores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.Patience;
import io.rhizome.node.executor.Requester;
import io.rhizome.node.executor.SpareCores;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(Patience.LIMIT_SECONDS)
class WorkersTest {
  private final List<String> events = new CopyOnWriteArrayList<>();

  private static Workers start(int cores) {
    return new Workers(cores, () -> 0, Runnable::run);
  }

  private static CompletableFuture<Void> send(Workers workers, Runnable request) {
    return CompletableFuture.runAsync(request, task -> workers.submit(Requester.LOCAL, task));
  }

  @Test
  void partsAndPiecesRunSideBySideAtLowPriority() throws Exception {
    Phaser all = new Phaser(4);

    send(
            start(4),
            () -> {
              Workers.runParts(8, 8, () -> false, part -> all.arriveAndAwaitAdvance());
              SpareCores.forEach(4, piece -> all.arriveAndAwaitAdvance());
              assertThat(Thread.currentThread().getPriority()).isLessThan(Thread.NORM_PRIORITY);
            })
        .get();

    assertThat(all.getPhase()).isEqualTo(3);
  }

  @Test
  void aShortRequestRunsBetweenTwoParts() throws Exception {
    Workers workers = start(1);

    send(
            workers,
            () ->
                Workers.runParts(
                    3,
                    3,
                    () -> false,
                    part -> {
                      events.add("part " + part);
                      if (part == 0) {
                        workers.submit(Requester.LOCAL, () -> events.add("query"));
                      }
                    }))
        .get();

    assertThat(events).containsExactly("part 0", "query", "part 1", "part 2");
  }

  @Test
  void theEarliestFailureEndsTheRequestAndFreesItsCores() throws Exception {
    Workers workers = start(2);
    Phaser both = new Phaser(2);

    CompletableFuture<Void> request =
        send(
            workers,
            () ->
                Workers.runParts(
                    9,
                    9,
                    () -> false,
                    part -> {
                      events.add("part " + part);
                      both.arriveAndAwaitAdvance();
                      throw new IllegalStateException("part " + part);
                    }));

    assertThatThrownBy(request::get).hasRootCauseMessage("part 0");
    workers.awaitIdle();
    assertThat(events).hasSize(2);
  }

  @Test
  void everyPieceRunsOnceInACrowdAndNoCoreIsLost() throws Exception {
    Workers workers = start(3);
    AtomicInteger pieces = new AtomicInteger();

    for (int i = 0; i < 100; i++) {
      workers.submit(
          new Requester(i % 3, "tenant " + i % 2),
          () ->
              Workers.runParts(
                  5,
                  2,
                  () -> false,
                  part -> SpareCores.forEach(4, piece -> pieces.incrementAndGet())));
    }
    workers.awaitIdle();

    assertThat(pieces).hasValue(100 * 5 * 4);
    send(workers, () -> assertThat(Workers.coresOfCaller()).isEqualTo(3)).get();
  }
}
