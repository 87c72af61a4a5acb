// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.stage;

import io.rhizome.storm.world.MeshNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** The paths between nodes that worked from a time until now, by the record of outages. */
public final class Reach {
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
    return wasLinked(from, to) && (from.site().equals(to.site()) || !wasHidden(to));
  }

  /**
   * Whether permitted relays led from one node to another. A mesh in which all reach all lists its
   * links only once some are missing, so it gets the grace time to find a way with several relays.
   */
  public boolean wasRelayed(MeshNode from, MeshNode to, Predicate<MeshNode> mayRelay) {
    if (stage.mesh().isSparse()) {
      return hadWay(from, to, mayRelay);
    }
    Predicate<MeshNode> open = mayRelay.and(relay -> !wasHidden(relay));
    boolean settled =
        outages.stream().allMatch(outage -> outage.start().plus(Stage.GRACE).compareTo(since) <= 0);
    return (settled && hadWay(from, to, open))
        || stage.members().stream()
            .anyMatch(relay -> open.test(relay) && wasLinked(from, relay) && wasLinked(relay, to));
  }

  /** Searches the graph breadth first. A link needs one end that can connect to the other. */
  boolean hadWay(MeshNode from, MeshNode to, Predicate<MeshNode> mayRelay) {
    List<MeshNode> reached = new ArrayList<>(List.of(from));
    for (int i = 0; i < reached.size(); i++) {
      MeshNode at = reached.get(i);
      for (MeshNode next : stage.members()) {
        if (!reached.contains(next)
            && (next.equals(to) || mayRelay.test(next))
            && (wasDirect(at, next) || wasDirect(next, at))) {
          reached.add(next);
        }
      }
    }
    return wasUp(to) && reached.contains(to);
  }

  private boolean wasLinked(MeshNode one, MeshNode other) {
    return wasUp(one)
        && wasUp(other)
        && stage.mesh().hasLink(one, other)
        && outages.stream().noneMatch(outage -> outage.cutsLink(one, other));
  }

  private boolean wasHidden(MeshNode node) {
    return outages.stream().anyMatch(outage -> outage.isHidden(node));
  }

  @Override
  public String toString() {
    return outages.toString();
  }
}
