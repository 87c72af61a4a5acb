// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import io.rhizome.it.bench.LoadClient;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.resources.ProcessCounters;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Measures the growth of a node's memory over many requests. */
final class MemoryRow implements ServeRow {
  private static final int FIRST = 100_000;
  private static final int CLIENTS = 16;

  private static final Duration WINDOW = Duration.ofSeconds(2);

  @Override
  public String name() {
    return "memory";
  }

  private static int requests(Scale scale) {
    return scale.of(1_000_000, 300_000);
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "%,d requests for the digits model, %d at a time; growth: the node's VmRSS after them, over"
            .formatted(requests(scale), CLIENTS),
        "that after the first %,d".formatted(FIRST));
  }

  @Override
  public Readings run(ServeMesh mesh, Scale scale) throws IOException, InterruptedException {
    byte[] request = mesh.digitsRequest().toByteArray();
    LoadClient client = mesh.load();
    send(client, request, FIRST);
    double first = ProcessCounters.residentMb(mesh.node().pid());
    send(client, request, requests(scale) - FIRST);
    double last = ProcessCounters.residentMb(mesh.node().pid());
    return new Readings()
        .with("first_rss_mb", first)
        .with("last_rss_mb", last)
        .with("growth", last / first);
  }

  private static void send(LoadClient client, byte[] request, int count)
      throws IOException, InterruptedException {
    int sent = 0;
    while (sent < count) {
      sent += client.run(request, 1, CLIENTS, Duration.ZERO, WINDOW, () -> 0).latencies().count();
    }
  }
}
