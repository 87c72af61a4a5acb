// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.routing;

import io.rhizome.it.Checkout;
import io.rhizome.it.ReportTable;
import io.rhizome.it.bench.Scale;
import io.rhizome.simulator.routing.Interval;
import io.rhizome.simulator.routing.RequestObserver;
import io.rhizome.simulator.routing.RequestStatistics;
import io.rhizome.simulator.routing.RoutingPolicy;
import io.rhizome.simulator.routing.Trial;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Validates the routing simulation by sending the same requests to real and simulated nodes. */
public final class LiveRow {
  private static final String NAME = "live";
  private static final String ROUTER = "hot_cold";

  /** The router of a simulation that must differ from the real nodes. */
  private static final String WRONG_ROUTER = "random";

  private static final double P50 = 0.5;
  private static final double P99 = 0.99;
  private static final double NANOS_PER_MILLI = 1e6;
  private static final long HEAT_SEED = 1_000_000;

  private final LivePlan plan;
  private final long seed;
  private final Map<String, Double> readings = new LinkedHashMap<>();
  private final ReportTable table =
      new ReportTable(
          "load", "requests", "failed", "p50 live", "sim", "p99 live", "sim", "cores busy");
  private final long beganNanos = System.nanoTime();
  private double clientMillis;
  private double worst;
  private double worstOfWrongRouter;
  private double mostCores;

  private LiveRow(LivePlan plan, long seed) {
    this.plan = plan;
    this.seed = seed;
  }

  /**
   * Runs the row, stops its nodes and prints the results.
   *
   * @return the readings by name; empty after a failure, which is printed
   */
  static Map<String, Double> run(Checkout checkout, LivePlan plan, long seed)
      throws InterruptedException {
    LiveRow row = new LiveRow(plan, seed);
    try {
      row.measure(checkout);
      row.printProgress("ended");
      System.out.print(row.table);
      return row.readings;
    } catch (IOException | RuntimeException e) {
      System.out.println(NAME + " aborted: " + e);
      return new LinkedHashMap<>();
    }
  }

  /** Runs the row with runs of 20 ms, beside which the nodes' own processing matters. */
  public static Map<String, Double> runShort(Checkout checkout, Scale scale)
      throws InterruptedException {
    return run(checkout, LivePlan.ofShortRuns(scale), scale.seed());
  }

  private void printProgress(String what) {
    System.out.printf("%s %s after %.0f s%n", NAME, what, (System.nanoTime() - beganNanos) / 1e9);
  }

  private void measure(Checkout checkout) throws IOException, InterruptedException {
    try (LiveMesh mesh = LiveMesh.start(checkout, plan);
        LiveLoad load = LiveLoad.connect(mesh.ports())) {
      printProgress("had its mesh");
      var _ = load.run(plan.heat(), HEAT_SEED + seed);
      LivePlan.Overhead overhead = mesh.measureOverhead(plan.workers());
      readings.put("live_gap_ms", overhead.gapNanos() / NANOS_PER_MILLI);
      readings.put("live_processing_ms", overhead.processingNanos() / NANOS_PER_MILLI);
      clientMillis = overhead.clientNanos() / NANOS_PER_MILLI;
      readings.put("live_client_ms", clientMillis);
      readings.put("live_nodes", (double) plan.nodes());
      readings.put("live_hop_ms", overhead.hopNanos() / NANOS_PER_MILLI);
      printProgress("was warm");
      for (int percent : LivePlan.PERCENTS) {
        compare(mesh, load, plan.trial(percent, overhead), percent);
      }
      readings.put("live_err", worst);
      readings.put("live_random_err", worstOfWrongRouter);
      readings.put("live_cpu_share", mostCores / Runtime.getRuntime().availableProcessors());
    }
  }

  private void compare(LiveMesh mesh, LiveLoad load, Trial trial, int percent)
      throws IOException, InterruptedException {
    long demandSeed = seed + percent;
    double cpuBefore = mesh.cpuSeconds();
    RequestStatistics live = load.run(trial, demandSeed);
    // Few requests are left after the last arrival, so that time does not count.
    double seconds = (trial.warmUpNanos() + trial.countedNanos()) / (double) LivePlan.SECOND;
    double cores = (mesh.cpuSeconds() - cpuBefore) / seconds;
    if (live.failed() > 0) {
      System.out.println("  last failure: " + load.lastFailure());
    }
    List<RequestStatistics> simulated = new ArrayList<>();
    for (int i = 0; i < plan.simulations(); i++) {
      simulated.add(
          trial.run(demandSeed, seed + i, RoutingPolicy.of(ROUTER), new RequestObserver() {}));
    }
    RequestStatistics wrong =
        trial.run(demandSeed, seed, RoutingPolicy.of(WRONG_ROUTER), new RequestObserver() {});
    for (double share : List.of(P50, P99)) {
      double error = Math.abs(millis(live, share) / (clientMillis + millis(wrong, share)) - 1);
      worstOfWrongRouter = Math.max(worstOfWrongRouter, error);
    }
    mostCores = Math.max(mostCores, cores);
    put("requests", percent, (double) live.requests());
    put("failed", percent, (double) live.failed());
    put("cores", percent, cores);
    List<String> medians = compared("p50", P50, percent, live, simulated);
    List<String> tails = compared("p99", P99, percent, live, simulated);
    table.row(
        percent + "%",
        live.requests(),
        live.failed(),
        medians.get(0),
        medians.get(1),
        tails.get(0),
        tails.get(1),
        "%.2f".formatted(cores));
    printProgress(
        "had a median of %s (simulated: %s) on %.2f cores"
            .formatted(medians.get(0), medians.get(1), cores));
  }

  private static double millis(RequestStatistics statistics, double share) {
    return statistics.quantileNanos(share) / NANOS_PER_MILLI;
  }

  /** Records the live and simulated quantiles and their relative error. Returns both as text. */
  private List<String> compared(
      String name,
      double share,
      int percent,
      RequestStatistics live,
      List<RequestStatistics> simulated) {
    double real = millis(live, share);
    Interval sim =
        Interval.of(
            simulated.stream()
                .map(statistics -> clientMillis + millis(statistics, share))
                .toList());
    double error = Math.abs(real / sim.mean() - 1);
    put(name + "_ms", percent, real);
    readings.put("sim_" + name + "_ms_" + percent, sim.mean());
    readings.put("sim_" + name + "_half_ms_" + percent, sim.half());
    put("err_" + name, percent, error);
    worst = Math.max(worst, error);
    return List.of("%.1f ms".formatted(real), "%.1f +- %.1f ms".formatted(sim.mean(), sim.half()));
  }

  private void put(String name, int percent, double value) {
    readings.put(NAME + "_" + name + "_" + percent, value);
  }
}
