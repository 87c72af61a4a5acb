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
 */
public record PolicyStatus(
    Role role,
    List<NodeId> voters,
    Optional<NodeId> leader,
    long term,
    long version,
    long ageNanos) {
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
}
