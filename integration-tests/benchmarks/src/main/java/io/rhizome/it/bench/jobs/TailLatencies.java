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
 * Measures interactive latency and submission latency at a fixed job rate, over several rounds. Not
 * thread-safe.
 */
final class TailLatencies {
  private static final int ENTRY = 1;
  private static final long FORCE_MILLIS = 10;
  private static final Duration CALL_LIMIT = Duration.ofSeconds(10);

  private final JobsMesh mesh;
  private final String name;
  private final double backgroundPerSecond;
  private final double submittedPerSecond;
  private final List<Double> ratios = new ArrayList<>();
  private final List<Double> donePerSecond = new ArrayList<>();
  private final List<Samples> submits = new ArrayList<>();
  private final List<Samples> forces = new ArrayList<>();
  private int failed;

  /**
   * Creates an empty measurement.
   *
   * @param name the prefix of the readings and job ids
   * @param backgroundPerSecond the item rate while interactive latency is measured
   * @param submittedPerSecond the item rate while submission latency is measured
   */
  TailLatencies(JobsMesh mesh, String name, double backgroundPerSecond, double submittedPerSecond) {
    this.mesh = mesh;
    this.name = name;
    this.backgroundPerSecond = backgroundPerSecond;
    this.submittedPerSecond = submittedPerSecond;
  }

  /**
   * Runs a round: interactive requests, then submissions, each for {@code length}.
   *
   * @param idleMillis the interactive p99 without jobs, measured just before
   */
  void measure(double idleMillis, Duration length) throws IOException, InterruptedException {
    int round = ratios.size() + 1;
    ratios.add(interactiveP99Millis(name + "-beside-" + round, length) / idleMillis);
    submit(name + "-submit-" + round, length);
  }

  /** Returns the p99 of interactive requests while jobs run. */
  private double interactiveP99Millis(String prefix, Duration length) throws InterruptedException {
    try (PacedSubmitter submitter =
        PacedSubmitter.of(
            mesh.clients(), prefix, JobSizes.PACED, backgroundPerSecond / JobSizes.PACED)) {
      long before = mesh.client(ENTRY).done(CALL_LIMIT);
      long from = System.nanoTime();
      RequestWindow requests = InteractiveClient.during(mesh, length);
      long done = mesh.client(ENTRY).done(CALL_LIMIT) - before;
      donePerSecond.add(done / ((System.nanoTime() - from) / 1e9));
      failed += requests.count() - requests.count(RequestOutcome.ANSWERED);
      submitter.stop();
      mesh.awaitAllDone(ENTRY);
      return requests.quantileMillis(RequestOutcome.ANSWERED, 0.99);
    }
  }

  private void submit(String prefix, Duration length) throws IOException, InterruptedException {
    long end = System.nanoTime() + length.toNanos();
    double jobsPerSecond = submittedPerSecond / JobSizes.PACED;
    try (PacedSubmitter submitter =
            PacedSubmitter.of(mesh.clients(), prefix, JobSizes.PACED, jobsPerSecond);
        ForcedWrites forced = ForcedWrites.in(mesh.node(ENTRY).directory())) {
      while (System.nanoTime() < end) {
        forced.write();
        Thread.sleep(FORCE_MILLIS);
      }
      submitter.stop();
      submits.add(submitter.samples());
      forces.add(forced.samples());
    }
    mesh.awaitAllDone(ENTRY);
  }

  /** Adds the median ratio and rate of the rounds, and the quantiles of all submissions. */
  void addTo(Readings readings) {
    Samples submitted = Samples.merged(submits);
    Samples forced = Samples.merged(forces);
    readings
        .with(name + "_wanted_per_s", backgroundPerSecond)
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
