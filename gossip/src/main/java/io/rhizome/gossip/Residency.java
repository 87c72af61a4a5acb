// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip;

/**
 * A model version that a node advertises. Gossip treats it as opaque data.
 *
 * @param model the model's name
 * @param version the version counter of its manifest, at least 1
 * @param manifest the manifest's SHA-256 as 64 lower-case hexadecimal characters
 * @param state the version's state on the node
 */
public record Residency(String model, long version, String manifest, State state) {
  /** The state of a model version on its holder. */
  public enum State {
    /** On disk and verified. Peers may fetch it, but it serves no requests. */
    STORED,
    /** Unloaded to free memory, and reloaded from disk on the next request. */
    EVICTED,
    /** Loaded and warm: requests may be sent here. */
    READY;

    /** True if requests may be sent to a node that has a version in this state. */
    public boolean isServed() {
      return this != STORED;
    }
  }

  /** The same version in another state. */
  public Residency in(State other) {
    return new Residency(model, version, manifest, other);
  }
}
