// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.members;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import java.util.List;
import java.util.SortedMap;

/**
 * An enrolled node, as this node knows it.
 *
 * @param present true if gossip counts the node as alive or suspect
 * @param lastSeenMillis the time since the epoch when an absent node was last present; 0 if the
 *     node is present, or if no node remembers it
 * @param labels the labels that the node last advertised, with those of its enrollment and its name
 * @param models the model versions that the node holds, or held when it was last seen
 */
public record KnownMember(
    NodeId id,
    boolean present,
    long lastSeenMillis,
    SortedMap<String, String> labels,
    List<Residency> models) {
  public String name() {
    return labels.getOrDefault("name", id.shortName());
  }

  /** The node's site; empty if it has none. */
  public String site() {
    return labels.getOrDefault("site", "");
  }

  /** The node's region; empty if it has none. */
  public String region() {
    return labels.getOrDefault("region", "");
  }
}
