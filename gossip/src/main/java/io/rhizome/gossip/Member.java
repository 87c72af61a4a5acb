// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip;

import io.rhizome.gossip.coordinate.Coordinate;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of one member as seen by this node.
 *
 * @param id the member's id
 * @param status the failure detector's verdict
 * @param incarnation boot epoch in the upper 32 bits, counter in the lower; higher wins
 * @param state the state that the member last advertised
 * @param rttNanos smoothed probe round-trip time; 0 for this node, -1 if unknown
 * @param reachability the current path to the member
 * @param coordinate the network coordinate from its last ack; null before the first
 * @param relaying whether it needs relays, and whether it can be one
 * @param protocol the newest protocol that its release speaks
 */
public record Member(
    NodeId id,
    Status status,
    long incarnation,
    NodeState state,
    long rttNanos,
    Reachability reachability,
    @Nullable Coordinate coordinate,
    Relaying relaying,
    int protocol) {
  /**
   * The protocol of this release. A release raises it if peers must tell it from the one before.
   */
  public static final int PROTOCOL = 6;

  /** The protocol of the oldest release that works beside this one. */
  public static final int OLDEST_PROTOCOL = 5;

  /** Creates a member of this release. */
  public Member(
      NodeId id,
      Status status,
      long incarnation,
      NodeState state,
      long rttNanos,
      Reachability reachability,
      @Nullable Coordinate coordinate,
      Relaying relaying) {
    this(id, status, incarnation, state, rttNanos, reachability, coordinate, relaying, PROTOCOL);
  }

  /** Creates a member that needs no relays. */
  public Member(
      NodeId id,
      Status status,
      long incarnation,
      NodeState state,
      long rttNanos,
      Reachability reachability,
      @Nullable Coordinate coordinate) {
    this(id, status, incarnation, state, rttNanos, reachability, coordinate, Relaying.NONE);
  }

  /** Creates a directly reachable member with an unknown coordinate. */
  public Member(NodeId id, Status status, long incarnation, NodeState state, long rttNanos) {
    this(id, status, incarnation, state, rttNanos, Reachability.DIRECT, null);
  }

  /** Returns a copy with the given advertised state. */
  public Member withState(NodeState other) {
    return new Member(
        id, status, incarnation, other, rttNanos, reachability, coordinate, relaying, protocol);
  }

  /** True if the member's release is too old to work beside this one. */
  public boolean isOutdated() {
    return protocol < OLDEST_PROTOCOL;
  }

  /** SWIM's states, with a voluntary leave kept apart from a death. */
  public enum Status {
    /** Answers probes, directly or through others. */
    ALIVE,
    /** Missed a probe; still used, until refuted or confirmed. */
    SUSPECT,
    /** Confirmed dead. */
    DEAD,
    /** Left voluntarily. */
    LEFT;

    /** True if requests may be sent to a member with this status. */
    public boolean usable() {
      return this == ALIVE || this == SUSPECT;
    }
  }
}
