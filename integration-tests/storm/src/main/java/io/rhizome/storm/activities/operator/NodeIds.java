// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities.operator;

import io.rhizome.storm.world.MeshNode;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The present id of each node. */
final class NodeIds {
  private final Map<String, MeshNode> nodes = new HashMap<>();

  /** Reads a node's id from its key, and forgets its earlier one. */
  String read(MeshNode node) throws IOException {
    String id = node.readId().toString();
    nodes.values().remove(node);
    nodes.put(id, node);
    return id;
  }

  Optional<MeshNode> node(String id) {
    return Optional.ofNullable(nodes.get(id));
  }
}
