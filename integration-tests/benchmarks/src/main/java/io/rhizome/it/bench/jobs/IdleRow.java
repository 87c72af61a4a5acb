// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.grpc.StatusRuntimeException;
import io.rhizome.it.Checkout;
import io.rhizome.it.bench.Median;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.resources.ProcessCounters;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToDoubleFunction;
import org.awaitility.Awaitility;

/** Measures the overhead of the jobs subsystem on an idle node. */
final class IdleRow implements JobsRow {
  private static final int ROUNDS = 3;
  private static final Duration READY_LIMIT = Duration.ofMinutes(1);
  private static final Duration STORE_LIMIT = Duration.ofMinutes(1);
  private static final Duration STOP_LIMIT = Duration.ofSeconds(20);
  private static final Duration CALL_LIMIT = Duration.ofSeconds(1);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
  private static final int WARM_UPS = 1;

  /** The time from process start to the memory measurement. */
  private static final Duration WAIT = Duration.ofSeconds(8);

  @Override
  public String name() {
    return "idle";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    A single node without a model starts alternately with jobs enabled and disabled: %d
    warm-up and %d measured rounds. The figures are medians.
    rss_mb: additional VmRSS with jobs, %d s after the start.
    ready_delay_s: additional time to the `ready:` line with jobs.
    store_s: time from that line until the node can list jobs.
    """
        .formatted(WARM_UPS, ROUNDS, WAIT.toSeconds())
        .lines()
        .toList();
  }

  @Override
  public JobsMesh createMesh(Checkout checkout) throws IOException, InterruptedException {
    return JobsMesh.onLoopback(checkout, 1);
  }

  /**
   * The measurements of one start.
   *
   * @param readySeconds the time from process start to readiness
   * @param storeSeconds the time from readiness until the node can list jobs; 0 if jobs are
   *     disabled
   * @param residentMb the resident memory after the wait
   */
  private record Start(double readySeconds, double storeSeconds, double residentMb) {}

  @Override
  public Readings run(JobsMesh mesh, Scale scale) throws IOException, InterruptedException {
    Start[] with = new Start[ROUNDS];
    Start[] without = new Start[ROUNDS];
    for (int i = -WARM_UPS; i < ROUNDS; i++) {
      Duration wait = i < 0 ? Duration.ZERO : WAIT;
      Start one = start(mesh, true, wait);
      Start other = start(mesh, false, wait);
      if (i >= 0) {
        with[i] = one;
        without[i] = other;
      }
    }
    double rssWith = median(with, Start::residentMb);
    double rssWithout = median(without, Start::residentMb);
    double readyWith = median(with, Start::readySeconds);
    double readyWithout = median(without, Start::readySeconds);
    return new Readings()
        .with("rss_with_mb", rssWith)
        .with("rss_without_mb", rssWithout)
        .with("rss_mb", rssWith - rssWithout)
        .with("ready_with_s", readyWith)
        .with("ready_without_s", readyWithout)
        .with("ready_delay_s", readyWith - readyWithout)
        .with("store_s", median(with, Start::storeSeconds));
  }

  private static double median(Start[] starts, ToDoubleFunction<Start> what) {
    return Median.of(Arrays.stream(starts).mapToDouble(what).toArray());
  }

  private static Start start(JobsMesh mesh, boolean jobs, Duration wait)
      throws IOException, InterruptedException {
    long started = System.nanoTime();
    mesh.launch(1, "--set", "jobs.enabled=" + jobs);
    double ready = mesh.node(1).awaitReady(READY_LIMIT).toNanos() / 1e9;
    long readied = System.nanoTime();
    double store = 0;
    if (jobs) {
      Awaitility.await("the node's jobs")
          .atMost(STORE_LIMIT)
          .pollInterval(POLL_INTERVAL)
          .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
          .until(() -> mesh.client(1).done(CALL_LIMIT) >= 0);
      store = (System.nanoTime() - readied) / 1e9;
    }
    Thread.sleep(Math.max(0, wait.toMillis() - (System.nanoTime() - started) / 1_000_000));
    double resident = ProcessCounters.residentMb(mesh.node(1).pid());
    mesh.node(1).terminate();
    mesh.node(1).awaitExit(STOP_LIMIT);
    return new Start(ready, store, resident);
  }
}
