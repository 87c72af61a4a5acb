// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import io.rhizome.gossip.NodeId;

/**
 * A step of a plan. A move that an owner has sent to its node is called an intent.
 *
 * @param onGpu true if the copy is expected to take the memory of a GPU
 * @param assumedCopies the number of copies that the planner assumed on the node before this move
 */
public record Move(
    Action action,
    VersionKey key,
    NodeId node,
    Reason reason,
    ModelProfile profile,
    boolean onGpu,
    int assumedCopies) {
  /** The operation on the node. */
  public enum Action {
    /** Fetches, loads and warms a copy. */
    LOAD,
    /** Fetches a copy and serves it from disk: the first request loads it. */
    STORE,
    /** Only fetches the files, for a load that must wait for its turn. */
    FETCH,
    /** Stops serving a copy. */
    UNLOAD
  }

  /** The cause of a move. */
  public enum Reason {
    BELOW_MINIMUM("there are fewer copies than the minimum"),
    SPREAD("copies share a site, zone, rack or power supply"),
    STANDBY("the files must outlive a node or a site"),
    REPLACEMENT("it replaces a copy of an older version"),
    DEMAND("requests wait or travel far, or a job runs at the site"),
    BALANCE("its node caches far more models than this one"),
    DRAINING("the node is drained or paused"),
    NOT_ALLOWED("policy excludes the node"),
    ABOVE_MAXIMUM("there are more copies than the maximum"),
    SURPLUS("the other copies meet the minimum and the demand"),
    SUPERSEDED("another version has taken over"),
    RULE("the Placement's rule asks for it");

    private final String text;

    Reason(String text) {
      this.text = text;
    }

    /** The explanation for operators. */
    public String text() {
      return text;
    }
  }

  /** Returns the part of this move that fetches the files. */
  Move fetchOnly() {
    return new Move(Action.FETCH, key, node, reason, profile, onGpu, assumedCopies);
  }

  /** Returns this move without the condition on the node's number of copies. */
  public Move unconditional() {
    return new Move(action, key, node, reason, profile, onGpu, Integer.MAX_VALUE);
  }
}
