// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.ReportTable;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.resources.CpuTicks;
import io.rhizome.it.bench.resources.JitActivity;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/** Offers twice the holders' capacity: one quarter interactive requests, the rest batch. */
final class OverloadRow implements FaultsRow {
  private static final int REQUEST_BYTES = 4;
  private static final double INTERACTIVE_SHARE = 0.5;
  private static final double BATCH_SHARE = 1.5;
  private static final List<String> KINDS = List.of("interactive", "batch");

  /** Allows for the inaccuracy of the holders' timers. */
  private static final double MAX_GOODPUT = 1.05;

  private static final int WARM_CLIENTS = 48;
  private static final Duration FIRST_WARM_UP = Duration.ofSeconds(5);
  private static final int MAX_WARM_UPS = 11;

  /**
   * The load of the first warm-up rounds. The full load would starve cold JVMs of CPU for seconds.
   */
  private static final List<Double> RAMP = List.of(0.25, 0.5, 0.65);

  private static final long DEADLINE_NANOS =
      TimeUnit.MILLISECONDS.toNanos(TimerRequest.DEADLINE_MILLIS);
  private static final Duration BASELINE = Duration.ofSeconds(15);
  private static final Duration WARM_UP = Duration.ofSeconds(10);

  @Override
  public String name() {
    return "overload";
  }

  @Override
  public MeshEnvironment environment() {
    return MeshEnvironment.WIDE;
  }

  private static Duration length(Scale scale) {
    return scale.seconds(30, 20);
  }

  @Override
  public List<String> method(Scale scale) {
    double capacity = environment().capacity();
    return """
    The capacity is %.0f requests/s. Warm-up: %d s rounds of rising load, then of the full
    load until the JIT compilers of all processes use at most %.0f%% of a core, up to %d rounds.
    Baseline: one interactive client for %d s.
    Load: Poisson arrivals (seed %d), %.0f/s interactive and %.0f/s batch, for %d s. Latency
    counts from the scheduled send time.
    goodput: responses within the deadline that arrive in that time / (capacity x time).
    idle_share, stolen_share: CPU time under that load that was idle, or withheld by a hypervisor.
    cold_ejections, ejections: holders that the entry ejected during the warm-up, and after it.
    """
        .formatted(
            capacity,
            WARM_UP.toSeconds(),
            100 * JitActivity.IDLE_CORES,
            MAX_WARM_UPS,
            BASELINE.toSeconds(),
            scale.seed(),
            INTERACTIVE_SHARE * capacity,
            BATCH_SHARE * capacity,
            length(scale).toSeconds())
        .lines()
        .toList();
  }

  @Override
  public Readings run(FaultMesh mesh, Scale scale) throws IOException, InterruptedException {
    ErrorCounts errors = new ErrorCounts();
    double whenCold = mesh.counters().ejections();
    warm(mesh, scale);
    double whenWarm = mesh.counters().ejections();
    RequestWindow alone = alone(mesh, errors);
    double capacity = mesh.environment().capacity();
    CpuTicks began = CpuTicks.read();
    List<RequestWindow> found = runOpenLoop(mesh, scale.seed(), 1, length(scale), errors);
    CpuTicks ended = CpuTicks.read();
    errors.lines().forEach(line -> System.out.println("  failed: " + line));
    Readings readings = readings(alone, found.get(0), found.get(1));
    double good = 0;
    for (RequestWindow ofKind : found) {
      good += ofKind.answeredWithin(DEADLINE_NANOS, length(scale).toNanos());
    }
    if (good > MAX_GOODPUT * capacity * length(scale).toSeconds()) {
      throw new IllegalStateException(
          "the holders answered more than their capacity, so they were not overloaded");
    }
    return readings
        .with("goodput", good / (capacity * length(scale).toSeconds()))
        .with("idle_share", ended.idleShareSince(began))
        .with("stolen_share", ended.stolenShareSince(began))
        .with("cold_ejections", whenWarm - whenCold)
        .with("ejections", mesh.counters().ejections() - whenWarm);
  }

  private void warm(FaultMesh mesh, Scale scale) throws IOException, InterruptedException {
    try (ClosedLoop load = mesh.load(WARM_CLIENTS, REQUEST_BYTES, new ErrorCounts())) {
      Thread.sleep(FIRST_WARM_UP.toMillis());
      var _ = load.stop();
    }
    for (double load : RAMP) {
      var _ = runOpenLoop(mesh, scale.seed(), load, WARM_UP, new ErrorCounts());
    }
    mesh.compilers()
        .warmUpUntilIdle(
            MAX_WARM_UPS,
            number -> {
              var _ = runOpenLoop(mesh, scale.seed() + number, 1, WARM_UP, new ErrorCounts());
              return "warm-up " + number;
            });
  }

  /** Applies a share of the open-loop load and returns the outcomes for each priority class. */
  private List<RequestWindow> runOpenLoop(
      FaultMesh mesh, long seed, double share, Duration length, ErrorCounts errors)
      throws InterruptedException {
    double capacity = share * mesh.environment().capacity();
    ArrivalSchedule arrivals =
        ArrivalSchedule.poisson(
            new Random(seed),
            length.toNanos(),
            INTERACTIVE_SHARE * capacity,
            BATCH_SHARE * capacity);
    byte[] request = TimerRequest.encode(FaultMesh.MODEL, REQUEST_BYTES);
    try (OpenLoop load = new OpenLoop(mesh.entryPort(), request, KINDS, errors)) {
      return load.run(arrivals);
    }
  }

  private static RequestWindow alone(FaultMesh mesh, ErrorCounts errors)
      throws InterruptedException {
    byte[] request = TimerRequest.encode(FaultMesh.MODEL, REQUEST_BYTES);
    try (ClosedLoop load =
        new ClosedLoop(mesh.entryPort(), mesh.names(), 1, request, KINDS.get(0), errors)) {
      Thread.sleep(BASELINE.toMillis());
      return load.stop();
    }
  }

  private static Readings readings(
      RequestWindow alone, RequestWindow interactive, RequestWindow batch) {
    ReportTable table =
        new ReportTable(
            "class", "requests", "answered", "shed", "failed", "p50 ms", "p99 ms", "shed p99 ms");
    row(table, "one at a time", alone);
    row(table, KINDS.get(0), interactive);
    row(table, KINDS.get(1), batch);
    System.out.print(table);
    double alone99 = alone.quantileMillis(RequestOutcome.ANSWERED, 0.99);
    int requests = interactive.count() + batch.count();
    return new Readings()
        .with("requests", requests)
        .with(
            "failed", interactive.count(RequestOutcome.FAILED) + batch.count(RequestOutcome.FAILED))
        .with(
            "endless",
            interactive.longerThan(DeadlineOverrun.NANOS) + batch.longerThan(DeadlineOverrun.NANOS))
        .with("alone_requests", alone.count())
        .with("alone_p99_ms", alone99)
        .with("interactive_p50_ms", interactive.quantileMillis(RequestOutcome.ANSWERED, 0.5))
        .with("interactive_p99_ms", interactive.quantileMillis(RequestOutcome.ANSWERED, 0.99))
        .with("batch_p50_ms", batch.quantileMillis(RequestOutcome.ANSWERED, 0.5))
        .with("batch_p99_ms", batch.quantileMillis(RequestOutcome.ANSWERED, 0.99))
        .with("interactive_shed", share(interactive))
        .with("batch_shed", share(batch))
        .with(
            "reject_p99_ms",
            Math.max(
                interactive.quantileMillis(RequestOutcome.REJECTED, 0.99),
                batch.quantileMillis(RequestOutcome.REJECTED, 0.99)))
        .with(
            "reject_max_ms",
            Math.max(
                interactive.quantileMillis(RequestOutcome.REJECTED, 1),
                batch.quantileMillis(RequestOutcome.REJECTED, 1)))
        .with("p99_ratio", interactive.quantileMillis(RequestOutcome.ANSWERED, 0.99) / alone99);
  }

  private static double share(RequestWindow window) {
    return (double) window.count(RequestOutcome.REJECTED) / Math.max(1, window.count());
  }

  private static void row(ReportTable table, String name, RequestWindow window) {
    table.row(
        name,
        window.count(),
        window.count(RequestOutcome.ANSWERED),
        "%.1f%%".formatted(100 * share(window)),
        window.count(RequestOutcome.FAILED),
        "%.1f".formatted(window.quantileMillis(RequestOutcome.ANSWERED, 0.5)),
        "%.1f".formatted(window.quantileMillis(RequestOutcome.ANSWERED, 0.99)),
        "%.1f".formatted(window.quantileMillis(RequestOutcome.REJECTED, 0.99)));
  }
}
