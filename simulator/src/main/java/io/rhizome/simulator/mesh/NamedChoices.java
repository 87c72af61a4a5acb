// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.plugin.Plugins;
import io.rhizome.scheduler.placement.PlacementPolicy;
import io.rhizome.scheduler.placers.GuardedPlacer;
import io.rhizome.scheduler.placers.Placer;
import io.rhizome.scheduler.placers.Placers;
import io.rhizome.simulator.routing.RoutingPolicies;
import io.rhizome.simulator.routing.Selection;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Resolves the names of routers and placement rules, built in or from plug-ins. */
public final class NamedChoices {
  /** The name of the router that the policy documents select, and of the planner's own search. */
  public static final String DEFAULT = Placers.DEFAULT;

  private final RoutingPolicies routers = new RoutingPolicies();
  private final Placers placers = Plugins.discover(Placer.class, Placers::new);

  /**
   * Returns the choices for one run.
   *
   * @param router empty to leave the router to the documents
   * @param placement empty to leave the placement rule to the documents
   * @param warn is told the faults of the placement rule
   * @throws IllegalArgumentException if a name or a parameter is unknown
   */
  public MeshChoices find(String router, String placement, Consumer<String> warn) {
    return new MeshChoices(
        routers.routers(),
        router.isEmpty() || router.equals(DEFAULT)
            ? null
            : routers.factory(Selection.parse(router)),
        placement.isEmpty()
            ? UnaryOperator.identity()
            : placedBy(Selection.parse(placement), warn));
  }

  /** True if a built-in router or that of a plug-in has this name. */
  public boolean hasRouter(String name) {
    return routers.names().contains(name);
  }

  private UnaryOperator<PlacementPolicy> placedBy(Selection rule, Consumer<String> warn) {
    Consumer<String> onAnswer =
        fault -> {
          if (!fault.isEmpty()) {
            warn.accept(
                "warning: the placement rule '%s' %s; the copies stayed where they were"
                    .formatted(rule.name(), fault));
          }
        };
    GuardedPlacer placer =
        placers
            .create(rule.name(), rule.parameters())
            .map(found -> new GuardedPlacer(found::choose, onAnswer))
            .orElse(null);
    return policy -> model -> policy.rule(model).map(limits -> limits.placedBy(placer));
  }
}
