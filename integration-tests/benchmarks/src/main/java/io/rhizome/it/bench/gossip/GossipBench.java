// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.gossip;

import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.it.Checkout;
import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.SimulatedBenchmark;
import io.rhizome.simulator.experiment.GossipCatalogue;
import io.rhizome.simulator.experiment.plain.PlainConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Measures the production membership protocol under faults, in virtual time. */
public final class GossipBench extends SimulatedBenchmark {
  /** The row that runs alone, pinned to one core. */
  private static final String ALONE = "speed";

  /**
   * A thousand nodes take half a gigabyte with poor locality. Without huge pages, address
   * translation takes a third of the time, and a small young generation is collected too often.
   */
  private static final List<String> MEMORY =
      List.of("-Xms6g", "-Xmx6g", "-Xmn4g", "-XX:+UseTransparentHugePages");

  /** Full compaction keeps garbage out of the heap readings of {@code day}. */
  private static final List<String> SERIAL =
      List.of("-XX:+UseSerialGC", "-XX:MarkSweepDeadRatio=0");

  /**
   * Unlike the serial collector, the parallel collector keeps a node's objects adjacent. Pages are
   * pre-touched because the first access can be slow on a virtual machine. Most objects that
   * survive a collection stay alive, so they are promoted at once.
   */
  private static final List<String> ONE_THREAD =
      List.of(
          "-XX:+UseParallelGC",
          "-XX:ParallelGCThreads=1",
          "-XX:+AlwaysPreTouch",
          "-XX:+AlwaysTenure",
          "-XX:SurvivorRatio=30",
          "-XX:-UseAdaptiveSizePolicy",
          "-XX:AllocatePrefetchDistance=512");

  /** Creates the benchmark for a full or quick run. */
  public GossipBench(Scale scale) {
    super(scale);
  }

  @Override
  public String name() {
    return "gossip";
  }

  @Override
  public List<String> rows() {
    return GossipCatalogue.NAMES;
  }

  @Override
  public List<String> method() {
    List<String> lines = new ArrayList<>();
    lines.addAll(
        """
        The production classes run in virtual time, with the real packet format. All experiments
        use seed %d and one configuration. Each has its own JVM. Two run at a time, except speed,
        which runs alone on one core. Link latencies are 0.1 to 1 ms with 20%% jitter. A member is
        usable if alive or suspect. Byte counts cover both directions, including IP, UDP or TCP,
        and encryption overhead.
        starved: 1 to 32 of 128 nodes have all their packets delayed for 0.128 to 32 s, every
        0.064 to 16 s, while their timers keep running. Counts false deaths among the other nodes,
        summed over all combinations. The ratio is plain SWIM / Lifeguard.
        detect: nodes crash one at a time. Reports the median time until declared dead, over all
        crashes and observers.
        hour: 1,000 nodes, 1%% loss. Each loads or unloads its model once a minute. A crashed node
        is down for 60 s and counts as avoided once unreachable, suspect or dead. Reports medians
        over the crashes.
        churn: 1,000 nodes, 30%% loss. Each minute 5%% crash, and restart a minute later. Reports
        the share of pairs of running nodes, counted from their start, that consider each other
        usable: the minimum over all seconds after the first minute.
        rapid: 10 of 1,000 nodes have 80%% loss in both directions, receive nothing for 20 s in
        every 40, or cannot send. flaps: state changes (alive, suspect, dead) per minute, for the
        worst pair of faulty node and healthy observer.
        join: 2,000 nodes start at once, through one seed.
        day: 32 nodes; new identities replace three each hour. Ratios are last quarter / second
        quarter.
        partition: 90 nodes are split three ways for 10 minutes. In each partition, one node
        crashes and one restarts.
        links: 20 nodes; one link fails in one or both directions. Reports the longest time from
        the first failed ping until its sender knows a relay. The reading link_deaths_all_but_one
        covers a node that only one peer can reach.
        restart: all or half of 128 nodes crash at once and restart after 0.5 to 60 s. Views are
        checked 10 s later.
        speed: the workload of hour, with all packets encrypted. Nodes share equal records as one
        object. Reports the median over windows of one virtual minute, after three for warm-up.
        vivaldi: 1,000 nodes on a clustered latency matrix with triangle inequality violations and
        10%% jitter.
        """
            .formatted(scale.seed())
            .lines()
            .toList());
    if (scale.quick()) {
      lines.add("Quick run: fewer combinations, crashes and windows, and less virtual time.");
    }
    lines.add("Configuration: " + GossipConfig.defaults());
    lines.add("Plain SWIM: " + PlainConfig.baseline());
    return lines;
  }

  @Override
  public void run(Checkout checkout, List<String> rows, Findings findings)
      throws IOException, InterruptedException {
    if (rows.contains(ALONE)) {
      runAlone(ALONE, options(ONE_THREAD), findings);
    }
    List<String> together = rows.stream().filter(row -> !row.equals(ALONE)).toList();
    runTogether(together, options(SERIAL), findings);
  }

  private static List<String> options(List<String> collector) {
    return Stream.concat(MEMORY.stream(), collector.stream()).toList();
  }

  @Override
  public List<Figure> closingFigures(Findings findings) {
    return List.of(
        findings.reported("fp_ratio", "fp_ratio").against("plain SWIM", Figure.Better.HIGHER),
        findings
            .reported("detect_ratio", "detect_ratio")
            .against("plain SWIM", Figure.Better.LOWER),
        findings.atMost("avoid_first_s", 2, "avoid_first_s"),
        findings.atMost("avoid_all_s", 4, "avoid_all_s"),
        findings.atMost("dead_all_s", 20, "dead_all_s"),
        findings.none("false_deaths", "false_deaths"),
        findings.atMost("bytes_per_s", 8_000, "bytes_per_s"),
        findings.atMost("heal_s", 15, "heal_s"),
        findings.atMost("relay_s", 2, "relay_s"),
        findings.reported("vivaldi_p50", "vivaldi_p50"),
        findings.atMost("flaps", 1, "rapid.flaps"),
        findings.atMost("join_2000_s", 40, "join.join_s"),
        findings.none("ghosts", "ghosts"),
        findings.reported("speed_1000", "speed_1000"));
  }

  @Override
  public List<Figure> furtherFigures(Findings findings) {
    return List.of(
        findings.reported("fp_lifeguard", "fp_lifeguard"),
        findings.atLeast("fp_baseline", 100, "fp_baseline"),
        findings.reported("avoid_first_p95_s", "avoid_first_p95_s"),
        findings.reported("avoid_all_p95_s", "avoid_all_p95_s"),
        findings.reported("dead_all_p95_s", "dead_all_p95_s"),
        findings.reported("worst_bytes_per_s", "worst_bytes_per_s"),
        findings.atLeast("seen_share_min", 0.99, "seen_share_min"),
        findings.reported("churn_false_deaths", "churn_false_deaths"),
        findings.atMost("refuted_max_s", 10, "refuted_max_s"),
        findings.none("permanent_deaths", "permanent_deaths"),
        findings.none("healthy_lost", "rapid.healthy_lost"),
        findings.none("resurrections", "resurrections"),
        findings.atMost("day_heap_ratio", 1.05, "day_heap_ratio"),
        findings.atMost("day_bytes_ratio", 1.05, "day_bytes_ratio"),
        findings.atMost("heal_after_contact_s", 5, "heal_after_contact_s"),
        findings.reported("heal_peak_bytes_per_s", "heal_peak_bytes_per_s"),
        findings.none("link_deaths", "link_deaths"),
        findings.none("stale_deaths", "stale_deaths"),
        findings.none("restart_ghosts", "restart_ghosts"),
        findings.reported("events_per_s", "events_per_s"),
        findings.reported("heap_bytes_per_node", "heap_bytes_per_node"));
  }
}
