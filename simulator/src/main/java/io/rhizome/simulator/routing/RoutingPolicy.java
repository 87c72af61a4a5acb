// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.routers.Routers;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** The name and parameters of a built-in router or of one of the simulator's reference routers. */
public record RoutingPolicy(String name, SortedMap<String, String> parameters)
    implements RoutingMesh.RouterSource {
  public static final String OMNISCIENT = "omniscient";
  public static final String LEAST_LOADED = "least_loaded";

  private static final Routers ROUTERS = new Routers(List.of());

  public RoutingPolicy {
    parameters = Collections.unmodifiableSortedMap(new TreeMap<>(parameters));
  }

  /** Returns the policy with default parameters. */
  public static RoutingPolicy of(String name) {
    return new RoutingPolicy(name, Collections.emptySortedMap());
  }

  /** Returns a copy with an additional parameter. */
  public RoutingPolicy with(String parameter, double value) {
    SortedMap<String, String> more = new TreeMap<>(parameters);
    String text = value == StrictMath.rint(value) ? String.valueOf((long) value) : "" + value;
    more.put(parameter, text);
    return new RoutingPolicy(name, more);
  }

  @Override
  public Router router(RoutingMesh mesh, int node) {
    return switch (name) {
      case OMNISCIENT -> new Omniscient(mesh);
      case LEAST_LOADED -> new LeastLoaded();
      default -> ROUTERS.create(name, parameters);
    };
  }

  @Override
  public String toString() {
    return parameters.isEmpty() ? name : name + parameters;
  }
}
