// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.node.engines.probe.EngineState;
import io.rhizome.node.mesh.members.EngineModel;
import java.util.List;

/**
 * An attached engine, for operators.
 *
 * @param kind what it is, for people
 * @param problem why it is not ready, and the remedy; empty if it is
 * @param site the place of the engine; empty if its operator named none
 * @param scope the models and paths that the mesh may use
 * @param running the requests that it has from this node
 */
public record EngineStatus(
    String url,
    String kind,
    EngineState state,
    String problem,
    String site,
    EngineScope scope,
    int running,
    List<Model> models) {
  public EngineStatus {
    models = List.copyOf(models);
  }

  /**
   * A model that the engine has.
   *
   * @param name in the mesh
   * @param hidden why the node does not offer it to the mesh; empty if it does
   * @param keptApart how it differs from its name's weights or vectors; empty if it does not
   * @param tokensPerSecond the remembered speed of its answers; 0 if none was timed
   */
  public record Model(
      String name,
      EngineModel model,
      String hidden,
      String keptApart,
      double tokensPerSecond,
      ModelFootprint footprint) {}
}
