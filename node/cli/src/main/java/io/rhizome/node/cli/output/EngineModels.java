// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.output;

import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.v1.ModelHeld;

/**
 * The words for the models of attached engines. Such a model has no versions and no manifest, and
 * its engine loads it, so the terms for model files would mislead.
 */
public final class EngineModels {
  private EngineModels() {}

  /** Returns whether an attached engine has the model. */
  public static boolean includes(ModelHeld held) {
    return EngineResidency.isEngineManifest(held.getManifestId());
  }

  /** Returns the name by which people know a model: its engine's, if that has another. */
  public static String name(ModelHeld held) {
    return held.getOwnName().isEmpty() ? held.getName() : held.getOwnName();
  }

  /** Returns "ready", "idle" if the engine loads the model on demand, or "engine away". */
  public static String state(ModelHeld held) {
    return switch (held.getState()) {
      case "READY" -> "ready";
      case "EVICTED" -> "idle";
      default -> "engine away";
    };
  }
}
