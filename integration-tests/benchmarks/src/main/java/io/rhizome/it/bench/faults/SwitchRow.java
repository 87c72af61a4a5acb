// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.wan.WanHost;
import io.rhizome.it.wan.WanLink;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;

/**
 * Takes the wired interface from the only holder, which has a wireless one too, and gives it back.
 */
final class SwitchRow implements FaultsRow {
  private static final int HOLDER = 2;
  private static final Duration AWAY = Duration.ofSeconds(12);

  /** Covers the time in which a node announces an address, and its peer tries that. */
  private static final Duration ANNOUNCING = Duration.ofSeconds(10);

  private static final Duration LIMIT = Duration.ofMinutes(1);

  private static int rounds(Scale scale) {
    return scale.of(3, 1);
  }

  @Override
  public String name() {
    return "switch";
  }

  @Override
  public MeshEnvironment environment() {
    return MeshEnvironment.PAIR;
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    Two nodes. The holder has a second interface that is 10 ms slower. It loses the first %d
    times, for %d s. back_s: the longest time from its return until the entry uses it again.
    """
        .formatted(rounds(scale), AWAY.toSeconds())
        .lines()
        .toList();
  }

  @Override
  public Readings run(FaultMesh mesh, Scale scale) throws IOException, InterruptedException {
    WanHost host = mesh.host(HOLDER);
    String wireless = host.addWireless(mesh.network().addSite("wireless", WanLink.ofMillis(5)));
    Thread.sleep(ANNOUNCING.toMillis());
    ErrorCounts errors = new ErrorCounts();
    double backSeconds = 0;
    try (ClosedLoop load = mesh.load(errors)) {
      for (int round = 0; round < rounds(scale); round++) {
        awaitPath(mesh, host.address());
        host.unplug();
        Thread.sleep(AWAY.toMillis());
        awaitPath(mesh, wireless);
        host.replug();
        long returned = System.nanoTime();
        awaitPath(mesh, host.address());
        backSeconds = Math.max(backSeconds, (System.nanoTime() - returned) / 1e9);
      }
      RequestWindow window = load.stop();
      errors.lines().forEach(line -> note("failed: " + line));
      return window.readings().with("back_s", backSeconds);
    }
  }

  private static void awaitPath(FaultMesh mesh, String address) {
    Awaitility.await("the path to " + address)
        .atMost(LIMIT)
        .until(() -> mesh.pathTo(HOLDER).contains(address + ":"));
  }
}
