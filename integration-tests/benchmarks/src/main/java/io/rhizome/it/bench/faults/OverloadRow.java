// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.ReportTable;
import io.rhizome.it.bench.JitActivity;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/** Twice what the holders can do arrives, a quarter of it interactive, the rest batch. */
final class OverloadRow implements FaultsRow {
  private static final int REQUEST_BYTES = 4;
  private static final double INTERACTIVE_SHARE = 0.5;
  private static final double BATCH_SHARE = 1.5;
  private static final List<String> KINDS = List.of("interactive", "batch");
  private static final int WARM_CLIENTS = 48;

  private static final long DEADLINE_NANOS =
      TimeUnit.MILLISECONDS.toNanos(TimerRequest.DEADLINE_MILLIS);

  @Override
  public String name() {
    return "overload";
  }

  @Override
  public MeshEnvironment stage() {
    return MeshEnvironment.WIDE;
  }

  private static Duration alone(Scale scale) {
    return scale.seconds(15, 10);
  }

  private static Duration warming(Scale scale) {
    return scale.seconds(10, 5);
  }

  private static int mostSpells(Scale scale) {
    return scale.of(12, 10);
  }

  private static Duration length(Scale scale) {
    return scale.seconds(30, 15);
  }

  @Override
  public List<String> method(Scale scale) {
    double capacity = stage().capacity();
    return List.of(
        "capacity %.0f requests/s; spells of %d s of the same arrivals, which do not count, until the"
            .formatted(capacity, warming(scale).toSeconds()),
        "compilers of all processes use %.0f%% of a core at most in one, %d times at most; one"
            .formatted(100 * JitActivity.DONE, mostSpells(scale)),
        "interactive client for %d s; then arrivals drawn with seed"
            .formatted(alone(scale).toSeconds()),
        "%d (Poisson), %.0f/s interactive and %.0f/s batch, for %d s; latency from when a request"
            .formatted(
                scale.seed(),
                INTERACTIVE_SHARE * capacity,
                BATCH_SHARE * capacity,
                length(scale).toSeconds()),
        "should have been sent; goodput: answered in deadline, over capacity x time");
  }

  @Override
  public Readings run(FaultMesh mesh, Scale scale) throws IOException, InterruptedException {
    ErrorCounts complaints = new ErrorCounts();
    double before = mesh.counters().ejections();
    warm(mesh, scale);
    RequestWindow alone = alone(mesh, scale, complaints);
    double capacity = stage().capacity();
    List<RequestWindow> found = arrive(mesh, scale.seed(), length(scale), complaints);
    complaints.lines().forEach(line -> System.out.println("  failed: " + line));
    Readings readings = readings(alone, found.get(0), found.get(1));
    double good = 0;
    for (RequestWindow ofKind : found) {
      good += ofKind.answeredWithin(DEADLINE_NANOS);
    }
    return readings
        .with("goodput", good / (capacity * length(scale).toSeconds()))
        .with("ejections", mesh.counters().ejections() - before);
  }

  private void warm(FaultMesh mesh, Scale scale) throws IOException, InterruptedException {
    try (ClosedLoop load = mesh.load(WARM_CLIENTS, REQUEST_BYTES, new ErrorCounts())) {
      Thread.sleep(scale.seconds(5, 4).toMillis());
      var unused = load.stop();
    }
    mesh.compilers()
        .awaitDone(
            mostSpells(scale),
            number -> {
              var unused = arrive(mesh, scale.seed() + number, warming(scale), new ErrorCounts());
              return "spell " + number;
            });
  }

  /** Sends it what arrives in that time, and gives what happened to each kind. */
  private List<RequestWindow> arrive(
      FaultMesh mesh, long seed, Duration length, ErrorCounts complaints)
      throws InterruptedException {
    double capacity = stage().capacity();
    ArrivalSchedule arrivals =
        ArrivalSchedule.poisson(
            new Random(seed),
            length.toNanos(),
            INTERACTIVE_SHARE * capacity,
            BATCH_SHARE * capacity);
    byte[] request = TimerRequest.encode(FaultMesh.MODEL, REQUEST_BYTES);
    try (OpenLoop load = new OpenLoop(mesh.entryPort(), request, KINDS, complaints)) {
      return load.run(arrivals);
    }
  }

  private static RequestWindow alone(FaultMesh mesh, Scale scale, ErrorCounts complaints)
      throws InterruptedException {
    byte[] request = TimerRequest.encode(FaultMesh.MODEL, REQUEST_BYTES);
    try (ClosedLoop load =
        new ClosedLoop(mesh.entryPort(), mesh.names(), 1, request, KINDS.get(0), complaints)) {
      Thread.sleep(alone(scale).toMillis());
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

  private static double share(RequestWindow recording) {
    return (double) recording.count(RequestOutcome.REJECTED) / Math.max(1, recording.count());
  }

  private static void row(ReportTable table, String name, RequestWindow recording) {
    table.row(
        name,
        recording.count(),
        recording.count(RequestOutcome.ANSWERED),
        "%.1f%%".formatted(100 * share(recording)),
        recording.count(RequestOutcome.FAILED),
        "%.1f".formatted(recording.quantileMillis(RequestOutcome.ANSWERED, 0.5)),
        "%.1f".formatted(recording.quantileMillis(RequestOutcome.ANSWERED, 0.99)),
        "%.1f".formatted(recording.quantileMillis(RequestOutcome.REJECTED, 0.99)));
  }
}
