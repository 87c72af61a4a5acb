// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import io.rhizome.gossip.Residency;

/**
 * A copy of a model version on one node.
 *
 * @param pinned true if placement must not unload it or, if it is not served, must not serve it
 * @param serviceSeconds the mean run time of a request; 0 if unknown
 * @param busyCores the cores that its requests keep busy
 * @param failure the error of the last load while the node backs off, else empty
 */
public record Replica(
    VersionKey key,
    State state,
    boolean pinned,
    ModelProfile profile,
    double serviceSeconds,
    double busyCores,
    String failure) {
  /** The state of a copy. */
  public enum State {
    /** The files are on disk, and no request is sent there. */
    STORED,
    /** The files are on disk, and the next request loads them. */
    EVICTED,
    /** The node has accepted an intent and is fetching or loading. */
    LOADING,
    /** The copy is loaded and warm. */
    READY,
    /** The fetch failed or stalled, so the node has no files. */
    FAILED;

    /** The state of an advertised copy. */
    public static State of(Residency.State advertised) {
      return switch (advertised) {
        case STORED -> STORED;
        case EVICTED -> EVICTED;
        case READY -> READY;
      };
    }

    /** True if requests may be sent to the copy. */
    public boolean isServed() {
      return this == READY || this == EVICTED;
    }

    /** True if the files are on the node. */
    public boolean hasFiles() {
      return isServed() || this == STORED;
    }

    boolean takesMemory() {
      return this == READY || this == LOADING;
    }
  }

  /** True if an operator took the version off this node, and placement must not bring it back. */
  public boolean isDeclined() {
    return pinned && !state.isServed();
  }

  /** A copy without measured traffic. */
  public static Replica idle(VersionKey key, State state, boolean pinned, ModelProfile profile) {
    return new Replica(key, state, pinned, profile, 0, 0, "");
  }
}
