// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities.operator;

import io.rhizome.storm.activities.dishonest.Dishonesty;
import io.rhizome.storm.faults.DamageFault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import java.time.Duration;
import java.util.List;

/** The paths between members that worked throughout a span of time which ends now. */
final class Paths {
  private final List<MeshNode> members;
  private final List<Outage> outages;

  Paths(Stage stage, Duration since) {
    outages = stage.outagesSince(since);
    members =
        stage.members().stream()
            .filter(node -> outages.stream().noneMatch(outage -> outage.isDown(node)))
            .toList();
  }

  /**
   * Whether a node had a path to each voter of a majority whose members had paths to each other.
   * One of them must be honest or the node itself, because a node refuses a feed with forgeries.
   *
   * @param voters the voters that are members
   * @param votes the number of all voters
   */
  boolean reachesMajority(MeshNode node, List<MeshNode> voters, int votes) {
    List<MeshNode> reached =
        voters.stream()
            .filter(
                voter -> members.contains(voter) && !hadFaultyDisk(voter) && connects(node, voter))
            .filter(voter -> !had(DamageFault.OF_LOG, voter))
            .toList();
    return reached.size() > votes / 2
        && reached.stream().anyMatch(voter -> voter.equals(node) || !had(Dishonesty.KIND, voter))
        && reached.stream().allMatch(one -> reached.stream().allMatch(two -> connects(one, two)));
  }

  /** Whether a fault has stopped a node. */
  boolean wasDown(MeshNode node) {
    return outages.stream().anyMatch(outage -> outage.isDown(node));
  }

  /** A node with a faulty disk neither votes nor saves policy. */
  boolean hadFaultyDisk(MeshNode node) {
    return had("disk", node);
  }

  private boolean had(String kind, MeshNode node) {
    return outages.stream()
        .anyMatch(outage -> outage.kind().equals(kind) && outage.victims().contains(node));
  }

  /** A relay may be one of the two nodes, which then accepts the other's connection. */
  private boolean connects(MeshNode one, MeshNode other) {
    return (one.site().equals(other.site()) && isLinked(one, other))
        || members.stream()
            .anyMatch(relay -> isOpen(relay) && isLinked(one, relay) && isLinked(relay, other));
  }

  private boolean isLinked(MeshNode one, MeshNode other) {
    return outages.stream().noneMatch(outage -> outage.separates(one, other));
  }

  private boolean isOpen(MeshNode node) {
    return outages.stream().noneMatch(outage -> outage.isHidden(node));
  }
}
