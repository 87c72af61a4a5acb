// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;

/** Drops all inbound TCP at the only holder's mesh port, that of open connections included. */
final class FirewallRow implements FaultsRow {
  private static final int HOLDER = 2;
  private static final Duration LENGTH = Duration.ofSeconds(25);

  @Override
  public String name() {
    return "firewall";
  }

  @Override
  public MeshEnvironment environment() {
    return MeshEnvironment.PAIR;
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    Two nodes. For %d s, the holder's mesh port gets no TCP packet. gap_s: the longest time
    without a response.
    """
        .formatted(LENGTH.toSeconds())
        .lines()
        .toList();
  }

  @Override
  public Readings run(FaultMesh mesh, Scale scale) throws IOException, InterruptedException {
    try (ClosedLoop load = mesh.load(new ErrorCounts())) {
      Awaitility.await("the first response").until(() -> load.answeredBy(HOLDER) > 0);
      long from = System.nanoTime();
      long to;
      mesh.network().closePort(mesh.host(HOLDER), mesh.meshPort(HOLDER));
      try {
        Thread.sleep(LENGTH.toMillis());
        to = System.nanoTime();
        note("the path is: " + mesh.pathTo(HOLDER));
      } finally {
        mesh.network().heal();
      }
      RequestWindow window = load.stop().span(from, to);
      return window.readings().with("gap_s", window.longestGapMillis() / 1e3);
    }
  }

  /** The holder keeps its relay for a while, so no other row may share the mesh. */
  @Override
  public Object kind() {
    return name();
  }
}
