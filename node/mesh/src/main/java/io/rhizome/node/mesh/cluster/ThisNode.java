// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.cluster;

import io.rhizome.gossip.NodeId;
import java.util.Map;

/**
 * The id and the labels of this node. They do not change while the node runs.
 *
 * @param name the start of the id if the node has no name
 * @param site empty if the node has none
 * @param region empty if the node has none
 */
public record ThisNode(NodeId id, String name, String site, String region) {
  /** Takes the name, the site and the region from a node's labels. */
  public static ThisNode of(NodeId id, Map<String, String> labels) {
    return new ThisNode(
        id,
        labels.getOrDefault("name", id.shortName()),
        labels.getOrDefault("site", ""),
        labels.getOrDefault("region", ""));
  }
}
