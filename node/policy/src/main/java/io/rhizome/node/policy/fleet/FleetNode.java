// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.fleet;

import io.rhizome.gossip.Residency;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.v1.NodeInfo;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * An enrolled node.
 *
 * @param present false if the node is away
 * @param models the versions that the node holds, or held when it was last seen
 */
public record FleetNode(
    String id, boolean present, Map<String, String> labels, List<Residency> models) {
  /** Lists the members that this node knows. */
  public static List<FleetNode> all(KnownMembers members) {
    return members.all().stream()
        .map(member ->
            new FleetNode(
                member.id().toString(), member.present(), member.labels(), member.models()))
        .toList();
  }

  /** Converts an entry of another node's list. */
  public static FleetNode of(NodeInfo node) {
    return new FleetNode(
        node.getNodeId(),
        Set.of("ALIVE", "SUSPECT").contains(node.getStatus()),
        node.getLabelsMap(),
        node.getModelsList().stream()
            .map(held ->
                new Residency(
                    held.getName(),
                    held.getVersion(),
                    held.getManifestId(),
                    held.getState().equals("STORED")
                        ? Residency.State.STORED
                        : Residency.State.READY))
            .toList());
  }

  String name() {
    return labels.getOrDefault("name", id);
  }

  String site() {
    return labels.getOrDefault("site", "");
  }
}
