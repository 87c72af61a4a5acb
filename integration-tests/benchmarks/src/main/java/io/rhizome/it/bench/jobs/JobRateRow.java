// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.JitActivity;
import io.rhizome.it.bench.Median;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.faults.RequestOutcome;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Measures job throughput, submission latency and the effect on interactive requests. */
final class JobRateRow implements JobsRow {
  private static final int ENTRY = 1;
  private static final double SHARE = 0.5;

  /** The size of the timed job, also in a quick run: a smaller one understates the throughput. */
  private static final int TIMED_ITEMS = 20_000;

  /** The required throughput, in items per second. */
  private static final double REQUIRED = 1_000;

  @Override
  public String name() {
    return "rate";
  }

  private static int maxWarmUps(Scale scale) {
    return scale.of(24, 3);
  }

  private static int maxPacedWarmUps(Scale scale) {
    return scale.of(72, 4);
  }

  private static Duration warmUpLength(Scale scale) {
    return scale.seconds(5, 2);
  }

  private static int rounds(Scale scale) {
    return scale.of(3, 5);
  }

  private static Duration length(Scale scale) {
    return scale.seconds(20, 2);
  }

  @Override
  public List<String> method(Scale scale) {
    return """
        Warm-up: consecutive jobs of %,d items, small jobs and an interactive client run together
        until the JIT compilers of all processes use at most %.0f%% of a core, up to %d rounds.
        items_per_s: a job of %,d items alone, from acceptance to its last result. The write-ahead
        log has its default mode: written, but not forced, before a response.
        Second warm-up: jobs of %d items are submitted round-robin at half that rate, in rounds of
        %d s until the compilers are equally idle, up to %d rounds.
        Then follow %d rounds of five phases, %d s each:
        1. One interactive client, without jobs.
        2. The same client, with small jobs at half the measured rate.
        3. These jobs alone, timed from scheduled send to acceptance (submit). Every 10 ms, 4 KiB
        are written and forced to the disk that the three nodes share (forced).
        4. Like 2, at half the required rate of %.0f items/s.
        5. Like 3, at the required rate.
        interactive_ratio: the client's p99 with jobs / without jobs in the same round; median of
        the rounds.
        submit, forced: p99 over all rounds.
        """
        .formatted(
            JobSizes.items(scale),
            100 * JitActivity.IDLE_CORES,
            maxWarmUps(scale),
            TIMED_ITEMS,
            JobSizes.PACED,
            warmUpLength(scale).toSeconds(),
            maxPacedWarmUps(scale),
            rounds(scale),
            length(scale).toSeconds(),
            REQUIRED)
        .lines()
        .toList();
  }

  @Override
  public boolean sharesMesh() {
    return true;
  }

  @Override
  public JobsMesh createMesh(Checkout checkout) throws IOException, InterruptedException {
    return JobsMesh.onLoopback(checkout, JobSizes.NODES);
  }

  @Override
  public Readings run(JobsMesh mesh, Scale scale) throws IOException, InterruptedException {
    mesh.start();
    warm(mesh, scale);
    double rate = perSecond(mesh, "long", TIMED_ITEMS);
    warmPaced(mesh, scale, rate * SHARE);
    TailLatencies half = new TailLatencies(mesh, "half", rate * SHARE, rate * SHARE);
    TailLatencies required = new TailLatencies(mesh, "required", REQUIRED * SHARE, REQUIRED);
    double[] idles = new double[rounds(scale)];
    for (int i = 0; i < idles.length; i++) {
      idles[i] =
          InteractiveClient.during(mesh, length(scale))
              .quantileMillis(RequestOutcome.ANSWERED, 0.99);
      half.measure(idles[i], length(scale));
      required.measure(idles[i], length(scale));
    }
    Readings readings =
        new Readings().with("items_per_s", rate).with("idle_p99_ms", Median.of(idles));
    half.addTo(readings);
    required.addTo(readings);
    return readings;
  }

  private static double perSecond(JobsMesh mesh, String job, int items)
      throws InterruptedException {
    var unused = mesh.client(ENTRY).submit(job, items);
    long from = System.nanoTime();
    mesh.awaitDone(ENTRY, job, items);
    return items / ((System.nanoTime() - from) / 1e9);
  }

  /** Warms up with all measured workloads running concurrently. */
  private static void warm(JobsMesh mesh, Scale scale) throws IOException, InterruptedException {
    warm(
        mesh,
        "beside",
        REQUIRED * SHARE,
        maxWarmUps(scale),
        number -> {
          String job = "warm-" + number;
          var unused = mesh.client(ENTRY).submit(job, JobSizes.items(scale));
          var unusedToo = InteractiveClient.during(mesh, warmUpLength(scale));
          mesh.awaitDone(ENTRY, job, JobSizes.items(scale));
          return "warm-up " + number;
        });
  }

  private static void warmPaced(JobsMesh mesh, Scale scale, double itemsPerSecond)
      throws IOException, InterruptedException {
    warm(
        mesh,
        "paced",
        itemsPerSecond,
        maxPacedWarmUps(scale),
        number -> {
          var unused = InteractiveClient.during(mesh, warmUpLength(scale));
          return "paced warm-up %d".formatted(number);
        });
  }

  /** Repeats a workload alongside small jobs until the JIT compilers are nearly idle. */
  private static void warm(
      JobsMesh mesh,
      String prefix,
      double itemsPerSecond,
      int maxRounds,
      JitActivity.WarmUpRound warmUp)
      throws IOException, InterruptedException {
    double jobsPerSecond = itemsPerSecond / JobSizes.PACED;
    try (PacedSubmitter submitter =
        PacedSubmitter.of(mesh.clients(), prefix, JobSizes.PACED, jobsPerSecond)) {
      new JitActivity(mesh.pids()).warmUpUntilIdle(maxRounds, warmUp);
      submitter.stop();
    }
    mesh.awaitAllDone(ENTRY);
  }
}
