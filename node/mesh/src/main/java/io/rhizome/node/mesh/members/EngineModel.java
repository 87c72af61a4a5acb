// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.members;

import java.util.Objects;

/**
 * A model as its engine describes it.
 *
 * @param ownName the engine's name for it
 * @param loaded whether it is in memory; if not, the engine loads it for the next request
 * @param contextTokens how many tokens a request and its answer may have; 0 if that is not known
 * @param images whether it may take images
 * @param tools whether it may use tools
 * @param slots how many requests it runs at once; 0 if the engine does not say
 * @param requestName the name that selects it in a request; mostly {@code ownName}
 * @param origin its weights, and the place at which they run
 */
public record EngineModel(
    String ownName,
    boolean loaded,
    int contextTokens,
    boolean images,
    boolean tools,
    int slots,
    String requestName,
    ModelOrigin origin) {
  /** A model that requests select by its own name. */
  public EngineModel(
      String ownName, boolean loaded, int contextTokens, boolean images, boolean tools, int slots) {
    this(ownName, loaded, contextTokens, images, tools, slots, ownName, ModelOrigin.UNKNOWN);
  }

  /** A loaded model of which nothing else is known. */
  public static EngineModel named(String ownName) {
    return new EngineModel(ownName, true, 0, true, true, 0);
  }

  /** The identity of the weights, as in {@link Weights#toString}; empty if it is unknown. */
  public String weights() {
    return Objects.toString(origin.weights(), "");
  }

  public EngineModel withOrigin(ModelOrigin other) {
    return new EngineModel(
        ownName, loaded, contextTokens, images, tools, slots, requestName, other);
  }

  public EngineModel unloaded() {
    return new EngineModel(
        ownName, false, contextTokens, images, tools, slots, requestName, origin);
  }
}
