// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.members;

import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.NodeRights.Vote;
import io.rhizome.v1.NodeInfo;
import java.util.List;

/**
 * Shows the limits of a node's enrollment as labels in lists of nodes, so that filters and the
 * console know them. Gossip does not carry them, and no check of rights reads them.
 */
public final class RightsLabels {
  private static final String VOTE = "rhizome.vote";
  private static final String TENANTS = "rhizome.tenants";
  private static final String MODELS = "rhizome.models";

  private RightsLabels() {}

  /** Returns a node with the labels of these rights, in place of any that it has advertised. */
  public static NodeInfo addTo(NodeInfo node, NodeRights rights) {
    NodeInfo.Builder shown = node.toBuilder();
    put(shown, VOTE, rights.vote() == Vote.YES ? "" : rights.vote().text());
    put(shown, TENANTS, String.join(",", rights.tenants()));
    put(shown, MODELS, String.join(",", rights.models()));
    return shown.build();
  }

  private static void put(NodeInfo.Builder node, String label, String value) {
    if (value.isEmpty()) {
      node.removeLabels(label);
    } else {
      node.putLabels(label, value);
    }
  }

  /** Reads the rights of a listed node. */
  public static NodeRights read(NodeInfo node) {
    return new NodeRights(
        Vote.of(node.getLabelsOrDefault(VOTE, Vote.YES.text())),
        names(node, TENANTS),
        names(node, MODELS));
  }

  private static List<String> names(NodeInfo node, String label) {
    return node.containsLabels(label)
        ? List.of(node.getLabelsOrThrow(label).split(",", -1))
        : List.of();
  }
}
