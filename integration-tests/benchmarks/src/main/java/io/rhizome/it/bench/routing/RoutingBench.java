// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.routing;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.SimulatedBenchmark;
import io.rhizome.simulator.experiment.routing.RoutingCatalogue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Measures the production routers in virtual time and compares the simulation with real nodes. */
public final class RoutingBench extends SimulatedBenchmark {
  private static final String RIVAL = "the best other router";
  private static final List<String> MEMORY =
      List.of("-Xms768m", "-Xmx768m", "-XX:+UseTransparentHugePages", "-XX:+UseSerialGC");

  /** The row that runs on real nodes. */
  private static final String LIVE = "live";

  /** Creates the benchmark for a full or quick run. */
  public RoutingBench(Scale scale) {
    super(scale);
  }

  @Override
  public String name() {
    return "routing";
  }

  @Override
  public List<String> rows() {
    return Stream.concat(RoutingCatalogue.NAMES.stream(), Stream.of(LIVE)).toList();
  }

  @Override
  public List<String> method() {
    List<String> lines = new ArrayList<>();
    lines.addAll(simulated());
    lines.addAll(LivePlan.of(scale).method());
    return lines;
  }

  private List<String> simulated() {
    return """
    The production routers, candidate selection, dispatch, budgets, outlier detection and
    admission run in virtual time. Each experiment has its own JVM, and two run at a time.
    Seeds start at %d. The scenarios are in io.rhizome.simulator.routing. Arrivals are Poisson
    and execution times exponential. For each seed, all routers get the same requests,
    execution times and interference. Failed requests count as slowest. Confidence intervals
    are 95%% (Student's t, over seeds).
    queueing: M/M/1 and M/M/4 at rho 0.9; random and two-choice routing among 100 servers,
    with load data refreshed every 0, 10, 20 or 40 mean execution times; least-loaded routing
    on the same data, compared with a uniformized Markov chain that shares no code with it.
    disturbed: 100 servers with 4 workers, all entries, half of them at half speed. The mean
    execution time is 100 ms and round trips take 0.5 ms. Background load takes 0 to 50%% of
    each server, redrawn at exponential intervals with mean 10 s. The load is 70%% and 90%% of
    the mean effective capacity. Each rival is tuned per load on the grid in BaselineRouters,
    with a separate seed. Requests run at most once, so that no hedge or retry hides a routing
    decision. The omniscient router knows all queues, remaining execution times, requests in
    transit and current speeds.
    ramp: 100 servers run on machines with three times their allocation; background load takes
    0 to 60%%. The load rises from 0.75 to 1.74 of the allocation (83%% of capacity).
    inversions: adjacent routers in the ranking random, weighted, c3, prequal, hot_cold whose
    p99 in the last step (5 seeds) is out of order by more than their confidence intervals.
    All allocations are equal, so weighted behaves like random.
    regions: three regions of 10 servers, 120 ms apart. One gets 1.5 times its capacity, the
    others 0.4. Reports p99 relative to the omniscient router.
    wild: all routers, on random meshes of 3 to 12 nodes with random policies (zones, tiers,
    security levels). Each node has a different, changing view of holders, reachability,
    relays and members. The faults are kills, hangs, one-way cuts and packet loss.
    """
        .formatted(scale.seed())
        .lines()
        .toList();
  }

  @Override
  public void run(Checkout checkout, List<String> rows, Findings findings)
      throws IOException, InterruptedException {
    List<String> simulated = rows.stream().filter(row -> !row.equals(LIVE)).toList();
    runTogether(simulated, MEMORY, findings);
    if (rows.contains(LIVE)) {
      findings.add(LIVE, LiveRow.run(checkout, LivePlan.of(scale), scale.seed()));
    }
  }

  @Override
  public List<Figure> closingFigures(Findings findings) {
    return List.of(
        findings.atMost("stale_err", 0.05, "stale_err"),
        findings.highest(
            "omniscient_ratio",
            "disturbed_70.omniscient_ratio_70",
            "disturbed_90.omniscient_ratio_90"),
        findings
            .reported("best_rival_ratio", "disturbed_90.best_rival_ratio_90")
            .against(RIVAL, Figure.Better.LOWER),
        findings.reported("oracle_ratio", "oracle_ratio"),
        findings.reported("live_err", "live_err"),
        findings.none("forbidden", "forbidden"),
        findings.none("loops", "loops"),
        findings.none("late", "late"));
  }

  @Override
  public List<Figure> furtherFigures(Findings findings) {
    List<Figure> figures = new ArrayList<>();
    for (String load : List.of("_70", "_90")) {
      String row = "disturbed" + load + ".";
      for (String router : List.of("omniscient", "hot_cold", "prequal", "c3")) {
        for (String name : List.of("p99_ms_" + router + load, "p99_half_ms_" + router + load)) {
          figures.add(findings.reported(name, row + name));
        }
      }
      String ratio = "omniscient_ratio" + load;
      figures.add(findings.reported(ratio, row + ratio));
      String rival = "best_rival_ratio" + load;
      figures.add(findings.reported(rival, row + rival).against(RIVAL, Figure.Better.LOWER));
      String apart = "rivals_not_apart" + load;
      figures.add(findings.reported(apart, row + apart).counted());
    }
    for (String age : List.of("t0", "t10", "t20", "t40")) {
      report(findings, figures, "least_" + age + "_events", "least_" + age + "_chain");
    }
    figures.add(findings.none("ramp_failed_hot_cold", "ramp_failed_hot_cold"));
    figures.add(findings.reported("ramp_inversions", "ramp_inversions").counted());
    report(findings, figures, "oracle_ratio_half");
    figures.add(findings.none("wild_twice", "wild_twice"));
    report(findings, figures, "wild_answered", "wild_relayed");
    for (String load : List.of("_70", "_90")) {
      for (String quantile : List.of("p50", "p99")) {
        report(
            findings,
            figures,
            "live_" + quantile + "_ms" + load,
            "sim_" + quantile + "_ms" + load,
            "live_err_" + quantile + load);
      }
      report(findings, figures, "live_failed" + load);
    }
    report(findings, figures, "live_nodes", "live_cpu_share");
    figures.add(findings.reported("live_random_err", "live_random_err"));
    return figures;
  }

  private static void report(Findings findings, List<Figure> figures, String... names) {
    for (String name : names) {
      figures.add(findings.reported(name, name));
    }
  }
}
