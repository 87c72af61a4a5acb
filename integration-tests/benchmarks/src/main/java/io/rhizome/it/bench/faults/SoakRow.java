// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/** Randomly kills, suspends or cuts off one holder at a time under constant load. */
final class SoakRow implements FaultsRow {
  private static final List<Fault> FAULTS = List.of(Fault.KILL, Fault.HANG, Fault.RELAY);
  private static final long LEAST_MILLIS = 200;
  private static final long MOST_MILLIS = 3_000;
  private static final long LIMIT_NANOS = TimeUnit.MINUTES.toNanos(6);

  @Override
  public String name() {
    return "soak";
  }

  @Override
  public MeshEnvironment environment() {
    return MeshEnvironment.LINKS;
  }

  private static int requests(Scale scale) {
    return scale.of(30_000, 20_000);
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    During %,d requests, one holder at a time is killed, suspended or cut off from the entry
    for %d to %d ms. Both holders recover between faults. The seed is %d.
    """
        .formatted(requests(scale), LEAST_MILLIS, MOST_MILLIS, scale.seed())
        .lines()
        .toList();
  }

  @Override
  public Readings run(FaultMesh mesh, Scale scale) throws IOException, InterruptedException {
    RandomGenerator random = new Random(scale.seed());
    ErrorCounts errors = new ErrorCounts();
    long began = System.nanoTime();
    try (ClosedLoop load = mesh.load(errors)) {
      mesh.settle(load);
      int faults = 0;
      while (load.ended() < requests(scale) && System.nanoTime() - began < LIMIT_NANOS) {
        injectFault(mesh, random);
        mesh.settle(load);
        faults++;
        Thread.sleep(random.nextLong(LEAST_MILLIS, MOST_MILLIS));
      }
      RequestWindow all = load.stop();
      System.out.printf(
          "  %d faults in %.0f s; gap %.0f ms%n",
          faults, (System.nanoTime() - began) / 1e9, all.longestGapMillis());
      errors.lines().forEach(line -> System.out.println("  failed: " + line));
      return all.readings().with("faults", faults);
    }
  }

  private static void injectFault(FaultMesh mesh, RandomGenerator random)
      throws IOException, InterruptedException {
    Fault fault = FAULTS.get(random.nextInt(FAULTS.size()));
    int holder = FaultMesh.HOLDERS.get(random.nextInt(FaultMesh.HOLDERS.size()));
    fault.begin(mesh, holder, 0);
    try {
      Thread.sleep(random.nextLong(LEAST_MILLIS, MOST_MILLIS));
    } finally {
      fault.end(mesh, holder);
    }
  }
}
