// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.stage;

import io.rhizome.storm.world.MeshNode;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** The paths between nodes that worked from a time until now, by the record of outages. */
public final class Reach {
  /** The kinds of outage that change no path between nodes. */
  private static final Set<String> STAND_INS = Set.of("engine", "broker", "sink", "receiver");

  /**
   * A node behind a NAT keeps two relays. If a second fault takes both, gossip must find others.
   */
  private static final Duration NEW_RELAYS_TIME = Duration.ofSeconds(20);

  /** docs/reference/timeouts.md: the paths across a thin link are probed once a minute. */
  private static final Duration THIN_RELAY_TIME = Duration.ofSeconds(90);

  /** docs/reference/links.md: nodes treat a link as thin for two more minutes, or longer. */
  private static final Duration THIN_MEMORY = Duration.ofMinutes(4);

  private final Stage stage;
  private final Duration since;
  private final List<Outage> outages;

  public Reach(Stage stage, Duration since) {
    this.stage = stage;
    this.since = since;
    outages = stage.outagesSince(since);
  }

  /** Whether a node was a member, and could answer. */
  public boolean wasUp(MeshNode node) {
    return stage.wasReachable(node, node, since);
  }

  /** Whether one node could connect to another by itself. */
  public boolean wasDirect(MeshNode from, MeshNode to) {
    return stage.wasReachable(from, to, since) && (from.site().equals(to.site()) || !wasHidden(to));
  }

  /** Whether a permitted relay led from one node to another. */
  public boolean wasRelayed(MeshNode from, MeshNode to, Predicate<MeshNode> mayRelay) {
    return !mayStillSeekRelay()
        && stage.members().stream()
            .filter(relay -> mayRelay.test(relay) && !wasHidden(relay))
            .anyMatch(
                relay ->
                    stage.wasReachable(from, relay, since) && stage.wasReachable(relay, to, since));
  }

  /** Broken links, lost nodes and a NAT alone get no time: the first request must pass. */
  private boolean mayStillSeekRelay() {
    if (wasThin()) {
      return countNewOutages(THIN_RELAY_TIME) > 0;
    }
    List<String> kinds =
        outages.stream().map(Outage::kind).filter(kind -> !STAND_INS.contains(kind)).toList();
    return kinds.contains("nat") && kinds.size() > 1 && countNewOutages(NEW_RELAYS_TIME) > 0;
  }

  /** Counts the outages of nodes and links that began since a while before the time. */
  private long countNewOutages(Duration before) {
    Duration from = since.minus(before);
    return stage.outagesSince(from).stream()
        .filter(outage -> outage.start().compareTo(from) >= 0 && !STAND_INS.contains(outage.kind()))
        .count();
  }

  /** Whether nodes may have used the longer time-outs of a thin link. */
  public boolean wasThin() {
    return stage.outagesSince(since.minus(THIN_MEMORY)).stream()
        .anyMatch(outage -> outage.kind().equals("thin"));
  }

  private boolean wasHidden(MeshNode node) {
    return outages.stream().anyMatch(outage -> outage.isHidden(node));
  }

  @Override
  public String toString() {
    return outages.toString();
  }
}
