// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.rhizome.it.Checkout;
import io.rhizome.simulator.experiment.placement.PlacementCatalogue;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/** Measures placement in the simulator. */
final class PlacementBench extends SimulatedBenchmark {
  /** The row that measures real time, alone and on one core. */
  private static final String TIMED = "plan";

  private static final List<String> OPTIONS =
      List.of(
          "-Xms1g",
          "-Xmx1g",
          "-XX:+AlwaysPreTouch",
          "-XX:+UseTransparentHugePages",
          "-XX:+UseSerialGC");

  PlacementBench(Scale scale) {
    super(scale);
  }

  @Override
  public String name() {
    return "placement";
  }

  @Override
  public List<String> rows() {
    return PlacementCatalogue.NAMES;
  }

  @Override
  public List<String> method() {
    return """
    The shipped gossip, planner, placement protocol, eviction and router under virtual time.
    20 nodes with 4 cores; a model has 20 MB, a load takes 0.1 s, a request 20 ms (exponential).
    They are the nodes of mesh scenarios, with their links, transfers and requests. Policy reaches all nodes at once.
    herd: 50 models on one node's disk; their Placement and a request for each come at once, and
    clients repeat until they are answered. Worst of 20 seeds.
    shift: 1,000 requests a second for 5 models jump to a region 80 ms away. Followed: each model has
    the two copies there that its load needs. p99: the minute after the jump over the minute before.
    Worst of 3 seeds.
    cache: 5,000 models, memory for 500, Zipf 0.9, 100 requests a second; 2 minutes after 8 of warm-up.
    churn: 20 models with a minimum of 3; a node is replaced every 15 s for an hour; the longest time
    below 3 copies, sampled every 100 ms.
    partition: two regions, cut for over 3 minutes; below_min counts unloads that leave their side
    with fewer than 3 copies. Worst of 5 seeds.
    plan: 1,000 nodes, 10,000 models, all shards in one plan on one core. plan_all_s adds a copy of
    every model in a cold JVM; plan_s follows it, after a commit that raises the minimum of 64 models.
    """
        .lines()
        .toList();
  }

  @Override
  public void run(Checkout checkout, List<String> rows, Findings findings)
      throws IOException, InterruptedException {
    runTogether(rows.stream().filter(row -> !row.equals(TIMED)).toList(), OPTIONS, findings);
    if (rows.contains(TIMED)) {
      runAlone(TIMED, OPTIONS, findings);
    }
  }

  @Override
  public List<Figure> closingFigures(Findings found) {
    return List.of(
        found.reported("herd_ratio", "herd_ratio"),
        found.atMost("follow_s", 30, "follow_s"),
        found.reported("shift_p99_ratio", "shift_p99_ratio"),
        found.reported("hit_ratio", "hit_ratio"),
        found.none("without_copy", "without_copy"),
        found.atMost("restore_s", 20, "restore_s"),
        found.none("below_min", "below_min"),
        found.atMost("surplus_s", 300, "surplus_s"),
        found.reported("plan_s", "plan_s"),
        found.reported("plan_all_s", "plan_all_s"));
  }

  @Override
  public List<Figure> furtherFigures(Findings found) {
    return Stream.concat(
            Stream.of("needless_moves", "missed_moves", "moves_at_rest", "copies_ahead")
                .map(name -> found.none(name, name)),
            Stream.of(
                    "herd_answered_s",
                    "shift_first_10s_p99_ratio",
                    "vacate_s",
                    "hit_rate",
                    "moves_per_lost_copy",
                    "both_sides_s")
                .map(name -> found.reported(name, name)))
        .toList();
  }
}
