// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.rhizome.it.bench.Median;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Samples;
import io.rhizome.it.bench.faults.RequestOutcome;
import io.rhizome.it.bench.faults.RequestWindow;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * What jobs at one pace do to interactive requests, and how long such jobs take to be accepted, in
 * as many rounds as are asked for. For one thread.
 */
final class TailLatencies {
  private static final int ASKED = 1;
  private static final long FORCE_MILLIS = 10;
  private static final Duration CALL_LIMIT = Duration.ofSeconds(10);

  private final JobsMesh mesh;
  private final String name;
  private final double besidePerSecond;
  private final double submittedPerSecond;
  private final List<Double> ratios = new ArrayList<>();
  private final List<Double> donePerSecond = new ArrayList<>();
  private final List<Samples> submits = new ArrayList<>();
  private final List<Samples> forces = new ArrayList<>();
  private int failed;

  /**
   * Of no rounds so far.
   *
   * @param name of its readings and jobs
   * @param besidePerSecond items that are submitted beside interactive requests
   * @param submittedPerSecond items that are submitted while it is measured how long that takes
   */
  TailLatencies(JobsMesh mesh, String name, double besidePerSecond, double submittedPerSecond) {
    this.mesh = mesh;
    this.name = name;
    this.besidePerSecond = besidePerSecond;
    this.submittedPerSecond = submittedPerSecond;
  }

  /**
   * One more round: first interactive requests, then submissions, for that long each.
   *
   * @param idleMillis the 99th percentile of interactive requests without jobs, just before
   */
  void measure(double idleMillis, Duration length) throws IOException, InterruptedException {
    int round = ratios.size() + 1;
    ratios.add(beside(name + "-beside-" + round, length) / idleMillis);
    submit(name + "-submit-" + round, length);
  }

  /** The 99th percentile of interactive requests, in milliseconds. */
  private double beside(String prefix, Duration length) throws InterruptedException {
    try (PacedSubmitter pace =
        PacedSubmitter.of(
            mesh.clients(), prefix, JobSizes.PACED, besidePerSecond / JobSizes.PACED)) {
      long before = mesh.client(ASKED).done(CALL_LIMIT);
      long from = System.nanoTime();
      RequestWindow requests = InteractiveClient.during(mesh, length);
      long done = mesh.client(ASKED).done(CALL_LIMIT) - before;
      donePerSecond.add(done / ((System.nanoTime() - from) / 1e9));
      failed += requests.count() - requests.count(RequestOutcome.ANSWERED);
      pace.stop();
      mesh.awaitAllDone(ASKED);
      return requests.quantileMillis(RequestOutcome.ANSWERED, 0.99);
    }
  }

  private void submit(String prefix, Duration length) throws IOException, InterruptedException {
    long end = System.nanoTime() + length.toNanos();
    double jobsPerSecond = submittedPerSecond / JobSizes.PACED;
    try (PacedSubmitter pace =
            PacedSubmitter.of(mesh.clients(), prefix, JobSizes.PACED, jobsPerSecond);
        ForcedWrites forced = ForcedWrites.in(mesh.node(ASKED).directory())) {
      while (System.nanoTime() < end) {
        forced.write();
        Thread.sleep(FORCE_MILLIS);
      }
      pace.stop();
      submits.add(pace.samples());
      forces.add(forced.samples());
    }
    mesh.awaitAllDone(ASKED);
  }

  /** Tells of all rounds: medians of ratios and rates, quantiles over all submissions. */
  void tell(Readings readings) {
    Samples submitted = Samples.merged(submits);
    Samples forced = Samples.merged(forces);
    readings
        .with(name + "_wanted_per_s", besidePerSecond)
        .with(name + "_items_per_s", median(donePerSecond))
        .with(name + "_interactive_ratio", median(ratios))
        .with(name + "_interactive_failed", failed)
        .with(name + "_submits", submitted.count())
        .with(name + "_submit_p50_ms", submitted.quantile(0.5) / 1e6)
        .with(name + "_submit_p99_ms", submitted.quantile(0.99) / 1e6)
        .with(name + "_forced_p99_ms", forced.quantile(0.99) / 1e6);
  }

  private static double median(List<Double> values) {
    return Median.of(values.stream().mapToDouble(value -> value).toArray());
  }
}
