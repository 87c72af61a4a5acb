// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rhizome.node.outbound.Webhook;
import io.rhizome.node.resources.PipelineSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SinkQueueTest {
  private static final PipelineSpec.Sink SMALL =
      new PipelineSpec.Sink(
          "s", new PipelineSpec.Hook(Webhook.at("http://127.0.0.1/")), false, false, 100);

  private final List<Integer> delivered = new CopyOnWriteArrayList<>();
  private volatile boolean away = true;

  private final class Receiver implements Outlet {
    @Override
    public int batchSize() {
      return 1;
    }

    @Override
    public Optional<String> deliver(List<byte[]> results) throws IOException {
      if (away) {
        throw new IOException("away");
      }
      delivered.add(results.get(0).length);
      return Optional.empty();
    }
  }

  @Test
  void resultsOutlastARestartAndAFullQueueDropsOnlyThoseThatMayNotWait(@TempDir Path dir)
      throws Exception {
    try (SinkQueue queue = new SinkQueue("p", SMALL, dir, new Receiver())) {
      assertThat(queue.append(new byte[60], false)).isTrue();
      assertThat(queue.append(new byte[61], false)).isFalse();
      assertThat(queue.info().getDropped()).isEqualTo(1);
    }

    try (SinkQueue queue = new SinkQueue("p", SMALL, dir, new Receiver())) {
      away = false;
      assertThat(queue.append(new byte[62], true)).isTrue();
      await().atMost(1, TimeUnit.MINUTES).until(() -> delivered.equals(List.of(60, 62)));
      assertThat(queue.append(new byte[200], true)).as("a result that can never fit").isFalse();
    }
  }
}
