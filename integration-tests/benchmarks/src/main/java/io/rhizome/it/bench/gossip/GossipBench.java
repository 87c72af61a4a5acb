// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.gossip;

import io.rhizome.gossip.GossipConfig;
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

/**
 * What the membership protocol does in bad weather, under virtual time, with the shipped classes.
 */
public final class GossipBench extends SimulatedBenchmark {
  /** On one core, and with nothing else running. */
  private static final String ALONE = "speed";

  /** The row that a quick run skips: it would take a third of the time. */
  private static final String LONGEST = "rapid";

  /**
   * A thousand nodes are half a gigabyte that is touched all over: without large pages a third of
   * the time goes into translating addresses, and a small nursery is collected again and again. A
   * virtual machine may take long for the first touch of a page, so that comes before.
   */
  private static final List<String> MEMORY =
      List.of("-Xms6g", "-Xmx6g", "-Xmn4g", "-XX:+AlwaysPreTouch", "-XX:+UseTransparentHugePages");

  private static final List<String> SERIAL = List.of("-XX:+UseSerialGC");

  /** Lays a node's objects side by side, where the serial one does not. */
  private static final List<String> ONE_THREAD =
      List.of("-XX:+UseParallelGC", "-XX:ParallelGCThreads=1");

  /** A benchmark at that scale. */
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
        List.of(
            "The classes that ship, under virtual time, each packet through the real format. One"
                + " seed ("
                + scale.seed()
                + "), one",
            "configuration for all; each experiment in a JVM of its own, two at a time, speed alone"
                + " on one core.",
            "Latencies 0.1 to 1 ms by link, 20% jitter. In use: alive or suspect. Bytes: sent and"
                + " received, IP,",
            "UDP or TCP, and seal included.",
            "starved: 128 nodes; all that 1 to 32 of them send and get waits for 0.128 to 32 s every"
                + " 0.064 to 16 s,",
            "while their timers go on; false deaths of never starved nodes seen by never starved"
                + " ones, over all",
            "cells; plain SWIM over Lifeguard.",
            "detect: crashes, one at a time; median over crashes and observers until declared"
                + " dead.",
            "hour: 1,000 nodes, 1% loss, each loads its model once a minute, or unloads it; a crash is"
                + " avoided where it",
            "is not reached, suspect or dead; medians over crashes. Nodes are down for 60 s.",
            "churn: 1,000 nodes, 30% loss, 5% crash each minute and start again a minute later; the"
                + " share of all",
            "pairs of running nodes, from the moment they start, in which each holds the other in"
                + " use, lowest of",
            "all seconds after the first minute.",
            "rapid: 1,000 nodes, 10 of them with 80% loss both ways, or deaf 20 s in 40, or not"
                + " heard; flaps:",
            "changes of state (alive, suspect, dead) a minute, of the faulty node and the healthy"
                + " observer with",
            "the most.",
            "join: 2,000 nodes start at once, through one seed.",
            "day: 32 nodes, three replaced by new identities each hour; last quarter over the"
                + " second.",
            "partition: 90 nodes in three parts for 10 minutes; in each, one crashes and one starts"
                + " again.",
            "links: 20 nodes; one link fails one way, or both: from the first ping that fails until"
                + " the node that",
            "pinged knows a relay, slowest of all; link_deaths_all_but_one, where one node alone"
                + " still reaches",
            "another, is in the rows.",
            "restart: 128 nodes; all or half crash at once and start again 0.5 to 60 s later; after"
                + " 10 s more.",
            "speed: the load of hour, all packets sealed; records that are equal are one object to"
                + " all nodes; median of",
            "windows of a virtual minute.",
            "vivaldi: 1,000 nodes on a clustered latency matrix with triangle violations, 10%"
                + " jitter."));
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
    runTogether(shortened(together, LONGEST, findings), options(SERIAL), findings);
  }

  private static List<String> options(List<String> collector) {
    return Stream.concat(MEMORY.stream(), collector.stream()).toList();
  }

  @Override
  public List<Figure> closing(Findings found) {
    return List.of(
        found.atLeast("fp_ratio", 50, "fp_ratio"),
        found.atMost("detect_ratio", 1.1, "detect_ratio"),
        found.atMost("avoid_first_s", 2, "avoid_first_s"),
        found.atMost("avoid_all_s", 4, "avoid_all_s"),
        found.atMost("dead_all_s", 20, "dead_all_s"),
        found.none("false_deaths", "false_deaths"),
        found.atMost("bytes_per_s", 8_000, "bytes_per_s"),
        found.atMost("heal_s", 15, "heal_s"),
        found.atMost("relay_s", 2, "relay_s"),
        found.atMost("vivaldi_p50", 0.11, "vivaldi_p50"),
        found.atMost("flaps", 1, "rapid.flaps"),
        found.atMost("join_2000_s", 40, "join_s"),
        found.none("ghosts", "ghosts"),
        found.atLeast("speed_1000", 10, "speed_1000"));
  }

  @Override
  public List<Figure> further(Findings found) {
    return List.of(
        found.reported("fp_lifeguard", "fp_lifeguard"),
        found.atLeast("fp_baseline", 100, "fp_baseline"),
        found.reported("avoid_first_p95_s", "avoid_first_p95_s"),
        found.reported("avoid_all_p95_s", "avoid_all_p95_s"),
        found.reported("dead_all_p95_s", "dead_all_p95_s"),
        found.reported("worst_bytes_per_s", "worst_bytes_per_s"),
        found.atLeast("seen_share_min", 0.99, "seen_share_min"),
        found.reported("churn_false_deaths", "churn_false_deaths"),
        found.atMost("refuted_max_s", 10, "refuted_max_s"),
        found.none("permanent_deaths", "permanent_deaths"),
        found.none("healthy_lost", "rapid.healthy_lost"),
        found.none("resurrections", "resurrections"),
        found.atMost("day_heap_ratio", 1.05, "day_heap_ratio"),
        found.atMost("day_bytes_ratio", 1.05, "day_bytes_ratio"),
        found.atMost("heal_after_contact_s", 5, "heal_after_contact_s"),
        found.reported("heal_peak_bytes_per_s", "heal_peak_bytes_per_s"),
        found.none("link_deaths", "link_deaths"),
        found.none("stale_deaths", "stale_deaths"),
        found.none("restart_ghosts", "restart_ghosts"),
        found.reported("events_per_s", "events_per_s"),
        found.reported("heap_bytes_per_node", "heap_bytes_per_node"));
  }
}
