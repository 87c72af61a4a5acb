// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.engines;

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
 */
public record EngineModel(
    String ownName,
    boolean loaded,
    int contextTokens,
    boolean images,
    boolean tools,
    int slots,
    String requestName) {
  /** A model that requests select by its own name. */
  public EngineModel(
      String ownName, boolean loaded, int contextTokens, boolean images, boolean tools, int slots) {
    this(ownName, loaded, contextTokens, images, tools, slots, ownName);
  }

  /** A loaded model of which nothing else is known. */
  public static EngineModel named(String ownName) {
    return new EngineModel(ownName, true, 0, true, true, 0);
  }

  public EngineModel unloaded() {
    return new EngineModel(ownName, false, contextTokens, images, tools, slots, requestName);
  }
}
