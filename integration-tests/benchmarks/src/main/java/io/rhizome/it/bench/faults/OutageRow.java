// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.NativeLibrary;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Repeatedly injects a fault into the busier holder, under the load of eight clients.
 *
 * <p>The measured interval starts just before the fault and ends when both holders respond again.
 * It includes requests that were already in flight. The gap is the longest time between consecutive
 * responses across all clients, and may start before the fault.
 */
final class OutageRow implements FaultsRow {
  private static final Duration SAMPLE_PERIOD = Duration.ofMillis(500);
  private static final Duration LENGTH = Duration.ofSeconds(4);

  private final Fault fault;

  OutageRow(Fault fault) {
    this.fault = fault;
  }

  @Override
  public String name() {
    return fault.name().toLowerCase(Locale.ROOT);
  }

  @Override
  public MeshEnvironment environment() {
    return fault.environment();
  }

  @Override
  public Optional<String> skipReason() throws IOException, InterruptedException {
    return fault == Fault.SLOW && !NativeLibrary.isCompilerAvailable()
        ? Optional.of("there is no C compiler `cc`")
        : FaultsRow.super.skipReason();
  }

  private static int rounds(Scale scale) {
    return scale.of(3, 2);
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "%d faults of the busier holder (%s), %d s each"
            .formatted(rounds(scale), fault.description(), LENGTH.toSeconds()));
  }

  @Override
  public Readings run(FaultMesh mesh, Scale scale) throws IOException, InterruptedException {
    ErrorCounts errors = new ErrorCounts();
    List<FaultInterval> intervals = new ArrayList<>();
    try (ClosedLoop load = mesh.load(errors)) {
      mesh.settle(load);
      for (int round = 0; round < rounds(scale); round++) {
        int victim = mesh.busier(load, SAMPLE_PERIOD);
        long from = System.nanoTime();
        fault.begin(mesh, victim, round);
        try {
          Thread.sleep(LENGTH.toMillis());
        } finally {
          fault.end(mesh, victim);
        }
        mesh.settle(load);
        intervals.add(new FaultInterval(from, System.nanoTime()));
      }
      return readings(load.stop(), intervals, errors);
    }
  }

  private static Readings readings(
      RequestWindow all, List<FaultInterval> intervals, ErrorCounts errors) {
    double gap = 0;
    double slowest = 0;
    for (int round = 0; round < intervals.size(); round++) {
      RequestWindow window = all.span(intervals.get(round).from(), intervals.get(round).to());
      System.out.printf(
          "  round %d, %.1f s: %d requests, %d failed, gap %.0f ms, slowest %.0f ms%n",
          round + 1,
          (intervals.get(round).to() - intervals.get(round).from()) / 1e9,
          window.count(),
          window.count(RequestOutcome.FAILED) + window.count(RequestOutcome.REJECTED),
          window.longestGapMillis(),
          window.slowestMillis());
      gap = Math.max(gap, window.longestGapMillis());
      slowest = Math.max(slowest, window.slowestMillis());
    }
    errors.lines().forEach(line -> System.out.println("  failed: " + line));
    return all.readings().with("gap_ms", gap).with("slowest_ms", slowest);
  }
}
