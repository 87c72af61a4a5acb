// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import java.util.List;

/**
 * The parts of an engine that its operator opens to the mesh.
 *
 * @param only the models to offer, by the engine's names or the mesh's; empty for all
 * @param paths the paths that are allowed in addition to the known inference paths
 */
public record EngineScope(List<String> only, List<String> paths) {
  /** All models, at the known inference paths. */
  public static final EngineScope DEFAULT = new EngineScope(List.of(), List.of());

  public EngineScope {
    only = List.copyOf(only);
    paths = List.copyOf(paths);
  }
}
