// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.stage;

import io.rhizome.storm.world.MeshNode;
import java.time.Duration;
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
    return stage.wasReachable(from, to, since) && (from.site().equals(to.site()) || !wasHidden(to));
  }

  /** Whether a permitted relay led from one node to another. */
  public boolean wasRelayed(MeshNode from, MeshNode to, Predicate<MeshNode> mayRelay) {
    return stage.members().stream()
        .filter(relay -> mayRelay.test(relay) && !wasHidden(relay))
        .anyMatch(
            relay ->
                stage.wasReachable(from, relay, since) && stage.wasReachable(relay, to, since));
  }

  private boolean wasHidden(MeshNode node) {
    return outages.stream().anyMatch(outage -> outage.isHidden(node));
  }

  @Override
  public String toString() {
    return outages.toString();
  }
}
