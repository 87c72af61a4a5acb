// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.routers;

import io.rhizome.scheduler.Router;
import java.util.Collections;
import java.util.Objects;
import java.util.ServiceConfigurationError;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * The registry of built-in and custom routers that a {@code Route} may name. The driver discovers
 * custom routers once:
 *
 * <pre>
 * Plugins.discover(Router.class, Routers::new)
 * </pre>
 *
 * <p>Immutable.
 */
public final class Routers {
  /** The name of the default router. */
  public static final String DEFAULT = "hot_cold";

  /** The name of the default router for engines. */
  public static final String ENGINE_DEFAULT = "first_finish";

  private static final Pattern NAME = Pattern.compile("[a-z][a-z0-9_]{0,62}");

  private final SortedMap<String, Supplier<? extends Router>> byName = new TreeMap<>();
  private final int builtIn;

  /**
   * Registers the built-in and the given routers.
   *
   * @param found factories that return a new instance on each call
   * @throws IllegalArgumentException if a name is invalid or already taken
   */
  public Routers(Iterable<? extends Supplier<? extends Router>> found) {
    add(C3::new);
    add(FirstFinish::new);
    add(FirstToken::new);
    add(HotCold::new);
    add(LeastRequest::new);
    add(NearestSite::new);
    add(PeakEwma::new);
    add(PowerOfTwoChoices::new);
    add(Prequal::new);
    add(RandomChoice::new);
    add(RingHash::new);
    add(RoundRobin::new);
    add(TwoChoices::new);
    add(Weighted::new);
    add(ZoneAware::new);
    builtIn = byName.size();
    found.forEach(this::add);
  }

  private void add(Supplier<? extends Router> factory) {
    Router router = factory.get();
    String name = router.name();
    if (!NAME.matcher(name).matches()) {
      throw new IllegalArgumentException(
          "router "
              + router.getClass().getName()
              + ": '"
              + name
              + "' is not a valid name such as hot_cold");
    }
    Supplier<? extends Router> other = byName.putIfAbsent(name, factory);
    if (other != null) {
      throw new IllegalArgumentException(
          "two routers are named '"
              + name
              + "': "
              + other.get().getClass().getName()
              + " and "
              + router.getClass().getName());
    }
  }

  /** True if any router is not a built-in one. */
  public boolean hasCustom() {
    return byName.size() > builtIn;
  }

  /** The names of all registered routers. */
  public SortedSet<String> names() {
    return Collections.unmodifiableSortedSet(new TreeSet<>(byName.keySet()));
  }

  /**
   * Creates a router that shares no state with other instances.
   *
   * @throws IllegalArgumentException if the name is unknown, or a parameter is unknown or out of
   *     range, or a custom router fails to take the parameters
   */
  public Router create(String name, SortedMap<String, String> parameters) {
    Supplier<? extends Router> factory = byName.get(name);
    if (factory == null) {
      throw new IllegalArgumentException(
          "there is no router '" + name + "'; there are " + byName.keySet());
    }
    try {
      return Objects.requireNonNull(factory.get().with(parameters), "with() returned null");
    } catch (IllegalArgumentException refusal) {
      throw refusal;
    } catch (RuntimeException | LinkageError | ServiceConfigurationError e) {
      // A node must apply the limits of all Routes, whatever a custom router does.
      throw new IllegalArgumentException(
          "router '%s' fails with the parameters %s: %s".formatted(name, parameters, e), e);
    }
  }
}
