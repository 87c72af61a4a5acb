// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.admin;

import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.v1.ListModelsResponse;
import io.rhizome.v1.NodeInfo;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * Adds to listings the names by which people know the models of engines.
 *
 * @param shownName gives that name for a name of the mesh
 */
record OwnNames(UnaryOperator<String> shownName) {
  List<NodeInfo> addTo(List<NodeInfo> nodes) {
    return nodes.stream().map(this::addToNode).toList();
  }

  private NodeInfo addToNode(NodeInfo node) {
    NodeInfo.Builder named = node.toBuilder();
    named
        .getModelsBuilderList()
        .forEach(model -> model.setOwnName(of(model.getName(), model.getManifestId())));
    return named.build();
  }

  ListModelsResponse addTo(ListModelsResponse models) {
    ListModelsResponse.Builder named = models.toBuilder();
    named
        .getModelsBuilderList()
        .forEach(model -> model.setOwnName(of(model.getName(), model.getManifestId())));
    return named.build();
  }

  private String of(String model, String manifestId) {
    String shown = EngineResidency.isEngineManifest(manifestId) ? shownName.apply(model) : model;
    return shown.equals(model) ? "" : shown;
  }
}
