// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.routing;

import io.rhizome.it.bench.Scale;
import io.rhizome.simulator.routing.Antagonist;
import io.rhizome.simulator.routing.Setup;
import io.rhizome.simulator.routing.Trial;
import java.util.Collections;
import java.util.List;

/**
 * The parameters shared by the real and simulated runs. Workers are few, so that the nodes are
 * nearly full at a request rate that two cores carry.
 *
 * @param nodes the number of nodes, each a holder and an entry node
 * @param workers the number of workers per node
 * @param serviceMillis the mean of the exponential execution time, which each request carries
 * @param heatSeconds the initial warm-up, in which the nodes connect and compile their code
 * @param warmUpSeconds the warm-up at each load level
 * @param countedSeconds the measured time at each load level
 * @param simulations the number of simulation seeds, all with the same requests
 */
record LivePlan(
    int nodes,
    int workers,
    int serviceMillis,
    int heatSeconds,
    int warmUpSeconds,
    int countedSeconds,
    int simulations) {
  /** The load levels, in percent of the total capacity. */
  static final List<Integer> PERCENTS = List.of(70, 90);

  /** The maximum number of queued requests per node. */
  static final int QUEUE_CAPACITY = 256;

  /** The initial warm-up has a low load, because handshakes and compilers need the cores. */
  private static final int HEAT_PERCENT = 40;

  static final long SECOND = 1_000_000_000L;
  static final long DEADLINE_NANOS = 20 * SECOND;

  private static final double MILLIS_PER_SECOND = 1e3;
  private static final long NANOS_PER_MILLI = 1_000_000L;

  /** Returns the plan of a full or quick run. */
  static LivePlan of(Scale scale) {
    return new LivePlan(24, 2, 800, 25, 5, scale.of(35, 25), 10);
  }

  /** Returns the plan with runs of 20 ms. */
  static LivePlan ofShortRuns(Scale scale) {
    return new LivePlan(6, 1, 20, 40, 5, scale.of(40, 15), 10);
  }

  /** Returns the request rate at a load level. */
  double perSecond(int percent) {
    return percent / 100.0 * nodes * workers * MILLIS_PER_SECOND / serviceMillis;
  }

  /**
   * The times that real nodes add to a run.
   *
   * @param localNanos the latency of a request that runs in no time at its entry node
   * @param hopNanos the latency that a hop adds: a round trip, and the processing at both ends
   * @param gapNanos the time that a busy worker loses between two runs
   */
  record Overhead(long localNanos, long hopNanos, long gapNanos) {
    /** Returns a node's time for one message. A hop has two, and loopback adds almost nothing. */
    long processingNanos() {
      return Math.min(localNanos, hopNanos / 2);
    }

    /** Returns the time that a request spends in its client, where it delays no other. */
    long clientNanos() {
      return localNanos - processingNanos();
    }
  }

  /** Returns the trial for a load level. */
  Trial trial(int percent, Overhead overhead) {
    return trial(percent, overhead, warmUpSeconds, countedSeconds);
  }

  /** Returns the initial warm-up trial. */
  Trial heat() {
    return trial(HEAT_PERCENT, new Overhead(0, 0, 0), heatSeconds, 0);
  }

  private Trial trial(int percent, Overhead overhead, int warmUp, int counted) {
    long serviceNanos = serviceMillis * NANOS_PER_MILLI;
    double speed = (double) serviceNanos / (serviceNanos + overhead.gapNanos());
    long roundTripNanos = Math.max(0, overhead.hopNanos() - 2 * overhead.processingNanos());
    Setup setup =
        new Setup(
            Collections.nCopies(nodes, new Setup.Spec(workers, speed, Antagonist.NONE)),
            (from, to) -> from == to ? 0 : roundTripNanos,
            0,
            0,
            true,
            QUEUE_CAPACITY,
            serviceNanos,
            Setup.Reports.CURRENT,
            0,
            overhead.processingNanos());
    return new Trial(
        setup,
        Collections.nCopies(nodes, 1.0),
        perSecond(percent),
        true,
        DEADLINE_NANOS,
        warmUp * SECOND,
        counted * SECOND);
  }

  /** Returns the lines that describe the method. */
  List<String> method() {
    return """
    live: %d node processes (C1 only, small heap, %d workers each) hold a timer model and act
    as entries. Each request carries an exponential execution time with mean %d ms. Poisson
    arrivals at all entries offer 70%% and 90%% of capacity (%.0f and %.0f/s), for %d s after
    %d s of warm-up. Latency counts from the scheduled send time.
    The simulation gets the same requests. The times of a client and of one hop
    are measured beforehand with sequential requests of zero execution time, and a worker's gap
    between runs with full queues at six nodes. Simulated values
    are the mean of %d seeds; +- gives the 95%% confidence interval.
    live_err: the largest relative error of live against simulated p50 and p99, at either
    load. live_random_err: the same against a simulation of the router random, which shows how
    large the error of a wrong model is. live_cpu_share: the nodes' CPU time over that of all
    cores, at the busier load. Near 1, the latencies measure the machine.
    """
        .formatted(
            nodes,
            workers,
            serviceMillis,
            perSecond(PERCENTS.get(0)),
            perSecond(PERCENTS.get(1)),
            countedSeconds,
            warmUpSeconds,
            simulations)
        .lines()
        .toList();
  }
}
