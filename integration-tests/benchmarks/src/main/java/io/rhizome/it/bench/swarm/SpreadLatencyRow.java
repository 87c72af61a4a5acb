// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.swarm;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.util.List;

/** Measures what a transfer adds to the time of requests on the same uplinks. */
final class SpreadLatencyRow implements SwarmRow {

  @Override
  public String name() {
    return "latency";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    Clients at b1 and b2 call a timer model of 10 ms on a2, with pauses of 50 ms.
    p95_added_ms: the 95th percentile during the transfer minus that before it.
    """
        .lines()
        .toList();
  }

  @Override
  public Readings run(SwarmMesh mesh, Scale scale) throws IOException, InterruptedException {
    Readings idle = mesh.spread(scale).idle();
    Readings busy = mesh.spread(scale).busy();
    return new Readings()
        .with("requests", busy.of("requests"))
        .with("failed", idle.of("failed") + busy.of("failed"))
        .with("idle_p95_ms", idle.of("p95_ms"))
        .with("p95_added_ms", busy.of("p95_ms") - idle.of("p95_ms"));
  }
}
