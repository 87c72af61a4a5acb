// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.util.List;

/** Performs a graceful rolling restart of the holders under load. */
final class RollRow implements FaultsRow {
  @Override
  public String name() {
    return "roll";
  }

  @Override
  public MeshEnvironment environment() {
    return MeshEnvironment.PLAIN;
  }

  private static int rounds(Scale scale) {
    return scale.of(2, 1);
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        rounds(scale)
            + " rolling restarts. Per holder: SIGTERM, restart, wait until both respond.");
  }

  @Override
  public Readings run(FaultMesh mesh, Scale scale) throws IOException, InterruptedException {
    ErrorCounts errors = new ErrorCounts();
    try (ClosedLoop load = mesh.load(errors)) {
      mesh.settle(load);
      long from = System.nanoTime();
      for (int round = 0; round < rounds(scale); round++) {
        for (int holder : FaultMesh.HOLDERS) {
          mesh.drain(holder);
          mesh.restart(holder);
          mesh.settle(load);
        }
      }
      long to = System.nanoTime();
      RequestWindow all = load.stop();
      errors.lines().forEach(line -> System.out.println("  failed: " + line));
      RequestWindow rolling = all.span(from, to);
      return rolling.readings().with("gap_ms", rolling.longestGapMillis());
    }
  }
}
