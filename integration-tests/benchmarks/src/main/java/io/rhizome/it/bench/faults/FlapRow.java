// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.util.List;
import java.util.Random;

/** Breaks the links from the entry to its holders one after another, with hardly a pause. */
final class FlapRow implements FaultsRow {
  private static final int MIN_FAULT_MILLIS = 500;
  private static final int MAX_FAULT_MILLIS = 4_000;
  private static final int MAX_PAUSE_MILLIS = 900;

  private static int faults(Scale scale) {
    return scale.of(100, 12);
  }

  @Override
  public String name() {
    return "flap";
  }

  @Override
  public MeshEnvironment environment() {
    return MeshEnvironment.LINKS;
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    %d faults of a link between the entry and a holder, one-way or two-way, of 0.5 to 4 s. Half
    of them begin as soon as the last has ended, and the others within a second. Three in four
    hit the other holder than the last.
    """
        .formatted(faults(scale))
        .lines()
        .toList();
  }

  @Override
  public Readings run(FaultMesh mesh, Scale scale) throws IOException, InterruptedException {
    Random random = new Random(scale.seed());
    ErrorCounts errors = new ErrorCounts();
    try (ClosedLoop load = mesh.load(errors)) {
      mesh.settle(load);
      long from = System.nanoTime();
      int victim = 0;
      for (int i = 0; i < faults(scale); i++) {
        victim = random.nextInt(4) == 0 ? victim : 1 - victim;
        Fault fault = random.nextInt(3) == 0 ? Fault.RELAY : Fault.ONE_WAY;
        int holder = FaultMesh.HOLDERS.get(victim);
        fault.begin(mesh, holder, random.nextInt(2));
        try {
          Thread.sleep(random.nextInt(MIN_FAULT_MILLIS, MAX_FAULT_MILLIS));
        } finally {
          fault.end(mesh, holder);
        }
        Thread.sleep(random.nextBoolean() ? 0 : random.nextInt(MAX_PAUSE_MILLIS));
      }
      mesh.settle(load);
      RequestWindow window = load.stop().span(from, System.nanoTime());
      errors.lines().forEach(line -> note("failed: " + line));
      return window.readings();
    }
  }
}
