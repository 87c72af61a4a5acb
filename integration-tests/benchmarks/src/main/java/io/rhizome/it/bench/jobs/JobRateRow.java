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

/** How fast jobs are accepted and done, and what that does to interactive requests. */
final class JobRateRow implements JobsRow {
  private static final int ASKED = 1;
  private static final double SHARE = 0.5;
  private static final int ROUNDS = 3;

  /** Items per second that are required. */
  private static final double REQUIRED = 1_000;

  @Override
  public String name() {
    return "rate";
  }

  private static int mostWarmings(Scale scale) {
    return scale.of(24, 4);
  }

  private static int mostPacedWarmings(Scale scale) {
    return scale.of(72, 6);
  }

  private static Duration warming(Scale scale) {
    return scale.seconds(5, 2);
  }

  private static Duration length(Scale scale) {
    return scale.seconds(20, 3);
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "to warm up, all that is measured, at once: jobs of %,d items, one after the other, small ones"
            .formatted(JobSizes.items(scale)),
        "and an interactive client, until the compilers of all processes use %.0f%% of a core at most"
            .formatted(100 * JitActivity.DONE),
        "during one, %d times at most; one more such job alone, from when it is accepted"
            .formatted(mostWarmings(scale)),
        "until all are done (items_per_s), the write-ahead log as by default: written, not forced,",
        "before an answer. Then jobs of %d items, submitted to the nodes in turn, at half that rate"
            .formatted(JobSizes.PACED),
        "until the compilers use no more than that during %d s of it, %d times at most. Then rounds, %d,"
            .formatted(warming(scale).toSeconds(), mostPacedWarmings(scale), ROUNDS),
        "each of five parts of %d s: one interactive client without jobs; the same client beside such"
            .formatted(length(scale).toSeconds()),
        "jobs at half the rate that was reached; these jobs alone, and how long each takes from when",
        "it should have been sent until it is accepted, while every 10 ms 4 KiB are written and forced",
        "to the disk that the three nodes share (forced); the same two parts at the required rate,",
        "%.0f items/s, and half of it beside the client. interactive_ratio: the 99th percentile of the"
            .formatted(REQUIRED),
        "client's latency beside jobs over that without them in the same round, median of the rounds;",
        "submit and forced: 99th percentiles over all rounds");
  }

  @Override
  public boolean shares() {
    return true;
  }

  @Override
  public JobsMesh found(Checkout checkout) throws IOException, InterruptedException {
    return JobsMesh.onLoopback(checkout, JobSizes.NODES);
  }

  @Override
  public Readings run(JobsMesh mesh, Scale scale) throws IOException, InterruptedException {
    mesh.start();
    warm(mesh, scale);
    double rate = perSecond(mesh, "long", JobSizes.items(scale));
    warmPaced(mesh, scale, rate * SHARE);
    TailLatencies half = new TailLatencies(mesh, "half", rate * SHARE, rate * SHARE);
    TailLatencies required = new TailLatencies(mesh, "required", REQUIRED * SHARE, REQUIRED);
    double[] idles = new double[ROUNDS];
    for (int i = 0; i < idles.length; i++) {
      idles[i] =
          InteractiveClient.during(mesh, length(scale))
              .quantileMillis(RequestOutcome.ANSWERED, 0.99);
      half.measure(idles[i], length(scale));
      required.measure(idles[i], length(scale));
    }
    Readings readings =
        new Readings().with("items_per_s", rate).with("idle_p99_ms", Median.of(idles));
    half.tell(readings);
    required.tell(readings);
    return readings;
  }

  private static double perSecond(JobsMesh mesh, String job, int items)
      throws InterruptedException {
    var unused = mesh.client(ASKED).submit(job, items);
    long from = System.nanoTime();
    mesh.awaitDone(ASKED, job, items);
    return items / ((System.nanoTime() - from) / 1e9);
  }

  /** With all that is measured at once. */
  private static void warm(JobsMesh mesh, Scale scale) throws IOException, InterruptedException {
    warm(
        mesh,
        "beside",
        REQUIRED * SHARE,
        mostWarmings(scale),
        number -> {
          String job = "warm-" + number;
          var unused = mesh.client(ASKED).submit(job, JobSizes.items(scale));
          var unusedToo = InteractiveClient.during(mesh, warming(scale));
          mesh.awaitDone(ASKED, job, JobSizes.items(scale));
          return "warming " + number;
        });
  }

  private static void warmPaced(JobsMesh mesh, Scale scale, double itemsPerSecond)
      throws IOException, InterruptedException {
    warm(
        mesh,
        "paced",
        itemsPerSecond,
        mostPacedWarmings(scale),
        number -> {
          var unused = InteractiveClient.during(mesh, warming(scale));
          return "warming %d at that pace".formatted(number);
        });
  }

  /** Repeats a spell beside small jobs until the compilers are about done. */
  private static void warm(
      JobsMesh mesh, String prefix, double itemsPerSecond, int most, JitActivity.Spell spell)
      throws IOException, InterruptedException {
    double jobsPerSecond = itemsPerSecond / JobSizes.PACED;
    try (PacedSubmitter pace =
        PacedSubmitter.of(mesh.clients(), prefix, JobSizes.PACED, jobsPerSecond)) {
      new JitActivity(mesh.pids()).awaitDone(most, spell);
      pace.stop();
    }
    mesh.awaitAllDone(ASKED);
  }
}
