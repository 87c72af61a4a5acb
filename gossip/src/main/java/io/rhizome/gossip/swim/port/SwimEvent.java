// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.port;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import java.util.List;

/** A membership event, for logs and traces. */
public sealed interface SwimEvent {
  /** An event about another member. */
  sealed interface OfMember extends SwimEvent {
    /** The member's id. */
    NodeId id();
  }

  /** A member joined, or returned after it died or left. */
  record Joined(NodeId id, Endpoint mesh) implements OfMember {}

  /** Enough sources suspect a member; {@code source} is the latest of them. */
  record Suspected(NodeId id, NodeId source) implements OfMember {}

  /** A suspect is alive again after a period without suspicion. */
  record Cleared(NodeId id) implements OfMember {}

  /** A member did not refute in time. */
  record Died(NodeId id) implements OfMember {}

  /** A member's reachability changed. */
  record ReachabilityChanged(NodeId id, Reachability now) implements OfMember {}

  /** A member left voluntarily. */
  record Departed(NodeId id) implements OfMember {}

  /** The local node refuted a suspicion with a new incarnation. */
  record Refuted(long incarnation) implements SwimEvent {}

  /**
   * The local node raised its boot epoch above a record that another process signed with its key. A
   * single event means a lost or restored epoch file. Repeated events mean that the key is in use
   * twice.
   */
  record EpochRaised(int epoch, int times) implements SwimEvent {}

  /**
   * The local node discarded its peer state and rejoined, because it was suspended for {@code
   * lateNanos}, longer than the mesh remembers dead members.
   */
  record StartedAfresh(long lateNanos) implements SwimEvent {}

  /** No seed answered; the next attempt follows after {@code retryNanos}. */
  record NoSeedReachable(List<Endpoint> seeds, long retryNanos) implements SwimEvent {}
}
