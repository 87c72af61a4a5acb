// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.stage;

import io.rhizome.storm.world.MeshNode;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;

/** The paths between nodes that worked from a time until now, by the record of outages. */
public final class Reach {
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
    return stage.members().stream()
        .filter(relay -> mayRelay.test(relay) && !wasHidden(relay))
        .anyMatch(
            relay ->
                stage.wasReachable(from, relay, since) && stage.wasReachable(relay, to, since));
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
