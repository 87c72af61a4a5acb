// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

/**
 * A moving average of execution time that halves with each idle second. Without the decay, a node
 * that was slow during JIT warm-up or a stall would get no requests and never correct its estimate.
 *
 * <p>When work resumes, the undecayed mean applies again, but it adapts faster after a longer idle
 * period. Restarting from a single sample would let one short run make a slow node look fast and
 * attract all traffic.
 *
 * <p>A second, longer average never decays. It tells a fast machine from an idle one. Not
 * thread-safe.
 */
final class RunTimes {
  /** The approximate number of runs in the average. */
  private static final int MAX_RUNS = 20;

  /** The same for the steady average, which is then within about 7% for exponential run times. */
  private static final int MAX_STEADY_RUNS = 100;

  private static final long HALVING_NANOS = 1_000_000_000L;

  private double mean;
  private double runs;
  private double steadyMean;
  private int steadyRuns;
  private boolean idle = true;
  private long idleSinceNanos;

  /** Records that a request started. */
  void onBusy(long nowNanos) {
    if (idle) {
      runs /= 1L << halvings(nowNanos);
      idle = false;
    }
  }

  /** Records that the executor became idle. */
  void onIdle(long nowNanos) {
    idle = true;
    idleSinceNanos = nowNanos;
  }

  /** Adds an execution time. */
  void add(long ranNanos) {
    runs = Math.min(MAX_RUNS, runs + 1);
    mean += (ranNanos - mean) / runs;
    steadyRuns = Math.min(MAX_STEADY_RUNS, steadyRuns + 1);
    steadyMean += (ranNanos - steadyMean) / steadyRuns;
  }

  /** The steady average; 0 before {@value #MAX_RUNS} runs. */
  long steadyNanos() {
    return steadyRuns < MAX_RUNS ? 0 : Math.round(steadyMean);
  }

  /** The current estimate; 0 only before the first run. */
  double nanos(long nowNanos) {
    return idle ? Math.max(Math.min(1, mean), mean / (1L << halvings(nowNanos))) : mean;
  }

  private int halvings(long nowNanos) {
    long seconds = Math.max(0, nowNanos - idleSinceNanos) / HALVING_NANOS;
    return (int) Math.min(Long.SIZE - 2, seconds);
  }
}
