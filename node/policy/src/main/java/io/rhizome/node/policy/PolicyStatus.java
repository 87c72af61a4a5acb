// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import io.rhizome.gossip.NodeId;
import java.util.List;
import java.util.Optional;

/**
 * A node's role and progress in policy replication.
 *
 * @param voters ordered by id; empty if not known yet
 * @param leader the Raft leader, if known
 * @param term the Raft term, or 0 if unknown
 * @param version the local policy version
 * @param ageNanos the monotonic time since this node last knew that it had the newest version;
 *     {@link Long#MAX_VALUE} for never
 * @param expectedAgeNanos the age that is normal, because confirmations are rare on a metered link;
 *     otherwise 0
 */
public record PolicyStatus(
    Role role,
    List<NodeId> voters,
    Optional<NodeId> leader,
    long term,
    long version,
    long ageNanos,
    long expectedAgeNanos) {
  /** A node's role in policy replication. */
  public enum Role {
    /** The Raft leader. */
    LEADER,
    /** A voting Raft member other than the leader. */
    VOTER,
    /** A node outside Raft that keeps a copy. */
    FOLLOWER
  }

  public PolicyStatus {
    voters = List.copyOf(voters);
  }

  /** Creates the status of a node whose policy is confirmed all the time. */
  public PolicyStatus(
      Role role,
      List<NodeId> voters,
      Optional<NodeId> leader,
      long term,
      long version,
      long ageNanos) {
    this(role, voters, leader, term, version, ageNanos, 0);
  }

  /** The time by which the next confirmation is late. It tells whether voters are in reach. */
  public long overdueNanos() {
    return ageNanos == Long.MAX_VALUE ? ageNanos : Math.max(0, ageNanos - expectedAgeNanos);
  }
}
