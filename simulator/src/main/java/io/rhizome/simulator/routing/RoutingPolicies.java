// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import io.rhizome.plugin.Plugins;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.routers.Routers;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Resolves the policies that can be compared: built-in and plug-in routers by name, any router
 * class on the class path, and the simulator's reference routers.
 */
public final class RoutingPolicies {
  private static final List<String> REFERENCE_ROUTERS =
      List.of(RoutingPolicy.OMNISCIENT, RoutingPolicy.LEAST_LOADED);

  private final Routers routers;

  /**
   * Discovers the routers on the class path and in the plug-ins.
   *
   * @throws io.rhizome.text.ConfigException if one of them is unusable
   */
  public RoutingPolicies() {
    routers = Plugins.discover(Router.class, Routers::new);
  }

  /** Returns the routers that have a name. */
  public Routers routers() {
    return routers;
  }

  /** Returns the available policy names. */
  public SortedSet<String> names() {
    SortedSet<String> names = new TreeSet<>(routers.names());
    names.addAll(REFERENCE_ROUTERS);
    return names;
  }

  /**
   * Resolves a policy name or class name with optional parameters.
   *
   * @param text such as {@code prequal}, {@code prequal:probes=5,quantile=0.9} or {@code
   *     com.example.MyRouter}
   * @throws IllegalArgumentException if the policy is unknown or a parameter is invalid
   */
  public RoutingMesh.RouterSource find(String text) {
    Selection selection = Selection.parse(text);
    if (REFERENCE_ROUTERS.contains(selection.name())) {
      return referenceRouter(selection.name(), selection.parameters());
    }
    Supplier<Router> factory = factory(selection);
    return (mesh, node) -> factory.get();
  }

  /** Resolves a router that real nodes can run, as {@link #find} does. */
  public Supplier<Router> factory(Selection selection) {
    String name = selection.name();
    if (REFERENCE_ROUTERS.contains(name)) {
      throw new IllegalArgumentException(
          "'%s' is for scenarios of kind routing; choose one of %s"
              .formatted(name, String.join(", ", routers.names())));
    }
    return name.indexOf('.') < 0
        ? named(name, selection.parameters())
        : ofClass(name, selection.parameters());
  }

  private static RoutingMesh.RouterSource referenceRouter(
      String name, SortedMap<String, String> parameters) {
    if (!parameters.isEmpty()) {
      throw new IllegalArgumentException("'" + name + "' has no parameters");
    }
    return RoutingPolicy.of(name);
  }

  private Supplier<Router> named(String name, SortedMap<String, String> parameters) {
    if (!routers.names().contains(name)) {
      throw new IllegalArgumentException(
          "there is no router '%s'; there are %s; for your own, name its jar with --plugin, and list its class in the jar's META-INF/services/%s"
              .formatted(name, String.join(", ", names()), Router.class.getName()));
    }
    Hooks.check(routers.create(name, parameters).getClass(), Router.class);
    return () -> routers.create(name, parameters);
  }

  private static Supplier<Router> ofClass(String name, SortedMap<String, String> parameters) {
    Constructor<? extends Router> constructor;
    try {
      constructor =
          Class.forName(name, true, Plugins.loader()).asSubclass(Router.class).getConstructor();
    } catch (ClassNotFoundException e) {
      throw new IllegalArgumentException(
          "no class '%s' is on the class path; name its jar with --plugin".formatted(name), e);
    } catch (ClassCastException e) {
      throw new IllegalArgumentException(
          "'%s' does not implement %s".formatted(name, Router.class.getName()), e);
    } catch (NoSuchMethodException e) {
      throw new IllegalArgumentException(
          "'%s' needs a public constructor without arguments".formatted(name), e);
    }
    Hooks.check(instantiate(constructor).with(parameters).getClass(), Router.class);
    return () -> instantiate(constructor).with(parameters);
  }

  private static Router instantiate(Constructor<? extends Router> constructor) {
    try {
      return constructor.newInstance();
    } catch (InvocationTargetException e) {
      throw new IllegalArgumentException(
          "the constructor of %s failed: %s"
              .formatted(constructor.getDeclaringClass().getName(), e.getCause()),
          e);
    } catch (InstantiationException | IllegalAccessException e) {
      throw new IllegalArgumentException(
          "'%s' must be a public class that is not abstract"
              .formatted(constructor.getDeclaringClass().getName()),
          e);
    }
  }
}
