// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import static io.rhizome.node.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.outbound.Webhook;
import io.rhizome.node.base.queue.Outlet;
import io.rhizome.node.base.queue.Receipt;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.TestRuntimes;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.store.FileTrees;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SinkQueueTest {
  private static final PipelineSpec.Sink SMALL =
      new PipelineSpec.Sink(
          "s",
          new PipelineSpec.Hook(Webhook.at("http://127.0.0.1/")),
          false,
          false,
          false,
          false,
          100);

  private final List<Integer> delivered = new CopyOnWriteArrayList<>();
  private volatile boolean away = true;
  private volatile int maxBytes = 100;
  private long nowNanos;

  private final class Receiver implements Outlet {
    @Override
    public int batchSize() {
      return 1;
    }

    @Override
    public Receipt deliver(List<byte[]> results) throws IOException {
      if (away) {
        throw new IOException("away");
      }
      if (results.get(0).length > maxBytes) {
        return Receipt.refused("too large");
      }
      delivered.add(results.get(0).length);
      return Receipt.ACCEPTED;
    }
  }

  @Test
  void resultsOutlastARestartAndAFullQueueDropsOnlyThoseThatMayNotWait(@TempDir Path dir)
      throws Exception {
    try (SinkQueue queue = new SinkQueue("p", SMALL, dir, new Receiver(), NodeRuntime.system())) {
      queue.start();
      assertThat(queue.append(new byte[60], false)).isTrue();
      assertThat(queue.append(new byte[61], false)).isFalse();
      assertThat(queue.info().getDropped()).isEqualTo(1);
    }

    try (SinkQueue queue = new SinkQueue("p", SMALL, dir, new Receiver(), NodeRuntime.system())) {
      queue.start();
      away = false;
      assertThat(queue.append(new byte[62], true)).isTrue();
      await().until(() -> delivered.equals(List.of(60, 62)));
      assertThat(queue.append(new byte[200], true)).as("a result that can never fit").isFalse();
    }
  }

  /** Opens a queue in virtual time, and has its receiver refuse the first of two results. */
  private SinkQueue withARefusedResult(Path dir) throws Exception {
    SinkQueue queue =
        new SinkQueue("p", SMALL, dir, new Receiver(), TestRuntimes.withNanos(() -> nowNanos));
    away = false;
    maxBytes = 10;
    queue.appendAll(List.of(new byte[20], new byte[1]));
    runAMinute(queue);
    return queue;
  }

  private void runAMinute(SinkQueue queue) throws InterruptedException {
    for (int second = 0; second < 62; second++) {
      var _ = queue.sendNext();
      nowNanos += Duration.ofSeconds(1).toNanos();
    }
  }

  @Test
  void aRefusedResultIsSetAsideAndShownUntilTheReceiverTakesIt(@TempDir Path dir) throws Exception {
    SinkQueue queue = withARefusedResult(dir);
    assertThat(delivered).containsExactly(1);
    assertThat(queue.info().getRefused()).isEqualTo(1);
    assertThat(queue.info().getDropped()).isZero();
    assertThat(SinkQueue.countStored(dir)).isEqualTo(1);
    assertThat(queue.problem("site").orElseThrow().summary())
        .contains("1 results that the receiver refused are set aside (too large)");

    maxBytes = 100;
    runAMinute(queue);
    assertThat(delivered).containsExactly(1, 20);
    assertThat(queue.problem("site")).isEmpty();
  }

  @Test
  void deletingTheRefusedResultsEndsTheirProblem(@TempDir Path dir) throws Exception {
    SinkQueue queue = withARefusedResult(dir);
    assertThat(queue.problem("site").orElseThrow().remedy())
        .endsWith("delete " + dir.resolve("refused"));

    FileTrees.delete(dir.resolve("refused"));
    runAMinute(queue);
    assertThat(queue.problem("site").orElseThrow().summary()).contains("lost 1 results");
    nowNanos += Duration.ofMinutes(10).toNanos();
    assertThat(queue.problem("site")).isEmpty();
  }

  @Test
  void refusedResultsBeyondTheBoundAreDroppedAndShown(@TempDir Path dir) throws Exception {
    SinkQueue queue = withARefusedResult(dir);
    queue.appendAll(List.of(new byte[80], new byte[2]));
    runAMinute(queue);

    assertThat(delivered).containsExactly(1, 2);
    assertThat(queue.info().getDropped()).isEqualTo(1);
    assertThat(queue.info().getFault()).contains("lost 1 results that the receiver refused");
  }

  @Test
  void handsOverRefusedAndWaitingResults(@TempDir Path dir) throws Exception {
    SinkQueue queue = withARefusedResult(dir);
    queue.appendAll(List.of(new byte[3]));

    for (int length : List.of(20, 3)) {
      SinkQueue.Batch batch = queue.read(10, 100);
      assertThat(batch.results()).containsExactly(new byte[length]);
      queue.remove(batch);
    }
    assertThat(queue.size()).isZero();
  }
}
