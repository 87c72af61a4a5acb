// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.placement.PlacementPolicy;
import io.rhizome.scheduler.routers.Routers;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The routers and the placement rule of a run.
 *
 * @param routers the routers that Routes may name
 * @param router creates a router that takes the place of those that policy selects, or is null
 * @param placement is applied to the placement policy of each node that starts
 */
public record MeshChoices(
    Routers routers, @Nullable Supplier<Router> router, UnaryOperator<PlacementPolicy> placement) {
  /** Leaves all to the policy documents and the built-in routers. */
  public static final MeshChoices BUILT_IN =
      new MeshChoices(new Routers(List.of()), null, UnaryOperator.identity());
}
