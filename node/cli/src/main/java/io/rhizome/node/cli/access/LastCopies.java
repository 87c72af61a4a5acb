// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import io.rhizome.gossip.Residency;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.mesh.members.RightsLabels;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.NodeInfo;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The models of one node that no other node can replace. A node that is away or drained replaces
 * nothing, because another command may be retiring it. Neither does one that lacks the rights to a
 * tenant of this node.
 */
record LastCopies(NodeInfo node, List<NodeInfo> all) {
  /** The versions of which no other node has the files, and the models of no other engine. */
  List<ModelHeld> held() {
    return node.getModelsList().stream()
        .filter(held -> others().noneMatch(other -> has(other, held)))
        .toList();
  }

  /** The versions that the node serves, and no other does. */
  List<ModelHeld> served() {
    return node.getModelsList().stream()
        .filter(held -> isServed(held) && !isOfEngine(held))
        .filter(
            held -> others().flatMap(other -> copies(other, held)).noneMatch(LastCopies::isServed))
        .toList();
  }

  /** The nodes that could take a copy: first those that have the files, then those of the site. */
  List<NodeInfo> heirs(ModelHeld held) {
    String site = node.getLabelsOrDefault("site", "");
    return others()
        .filter(other -> !other.containsLabels("paused"))
        .filter(other -> RightsLabels.read(other).allowsModel(held.getName()))
        .sorted(
            Comparator.comparing((NodeInfo other) -> !has(other, held))
                .thenComparing(other -> !other.getLabelsOrDefault("site", "").equals(site))
                .thenComparingInt(NodeInfo::getModelsCount))
        .toList();
  }

  /** The other nodes whose copies count for one of this node's. */
  List<NodeInfo> otherHolders() {
    return others()
        .filter(other -> node.getModelsList().stream().anyMatch(held -> has(other, held)))
        .toList();
  }

  static boolean isDrained(NodeInfo node) {
    return node.containsLabels("drained");
  }

  static boolean isOfEngine(ModelHeld held) {
    return EngineResidency.isEngineModel(
        new Residency(
            held.getName(), held.getVersion(), held.getManifestId(), Residency.State.STORED));
  }

  static String describe(ModelHeld held) {
    return isOfEngine(held)
        ? "the engine's model " + held.getName()
        : held.getName() + " version " + held.getVersion();
  }

  private Stream<NodeInfo> others() {
    return all.stream()
        .filter(other ->
            NodeChoice.isUp(other)
                && !isDrained(other)
                && RightsLabels.read(other).coversTenants(RightsLabels.read(node))
                && !other.getNodeId().equals(node.getNodeId()));
  }

  private static boolean has(NodeInfo other, ModelHeld held) {
    return copies(other, held).findAny().isPresent();
  }

  private static Stream<ModelHeld> copies(NodeInfo other, ModelHeld held) {
    return other.getModelsList().stream()
        .filter(copy ->
            isOfEngine(held)
                ? copy.getName().equals(held.getName())
                : copy.getManifestId().equals(held.getManifestId()));
  }

  private static boolean isServed(ModelHeld held) {
    return !held.getState().equals("STORED");
  }
}
