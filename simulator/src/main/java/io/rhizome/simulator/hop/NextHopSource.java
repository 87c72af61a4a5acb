// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.hop;

import io.rhizome.plugin.Plugins;
import io.rhizome.simulator.routing.Hooks;
import io.rhizome.simulator.routing.Selection;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/** Creates the next-hop routers of one run. */
public interface NextHopSource extends AutoCloseable {
  /** Returns the started router of a site. A site that was down gets a new one. */
  NextHopRouter create(RandomGenerator random);

  /** Called after a run that has not failed. */
  default void finish() {}

  @Override
  default void close() {}

  /**
   * Resolves a built-in name or a class, with parameters as in {@code q_routing:rate=0.7}.
   *
   * @throws IllegalArgumentException if the name or a parameter is unknown
   */
  static NextHopSource find(String text) {
    Selection selection = Selection.parse(text);
    NextHopSource source =
        random -> {
          NextHopRouter router = instantiate(selection.name());
          router.start(new TreeMap<>(selection.parameters()), random);
          return router;
        };
    try {
      Hooks.check(source.create(new SplittableRandom(0)).getClass(), LinkScheduler.class);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("--next-hop %s: %s".formatted(text, e.getMessage()), e);
    }
    return source;
  }

  /** Creates the built-in router of a name; empty if there is none. */
  static Optional<NextHopRouter> createBuiltIn(String name) {
    return switch (name) {
      case "shortest_path" -> Optional.of(new ShortestPathHops());
      case "q_routing" -> Optional.of(new QRoutingHops());
      case "backpressure" -> Optional.of(new BackpressureHops());
      default -> Optional.empty();
    };
  }

  private static NextHopRouter instantiate(String name) {
    Optional<NextHopRouter> builtIn = createBuiltIn(name);
    if (builtIn.isPresent()) {
      return builtIn.get();
    }
    try {
      return Class.forName(name, true, Plugins.loader())
          .asSubclass(NextHopRouter.class)
          .getConstructor()
          .newInstance();
    } catch (ClassNotFoundException e) {
      throw new IllegalArgumentException(
          "there is no such router; write default, shortest_path, q_routing, backpressure, a Python file, or a class of a --plugin",
          e);
    } catch (ReflectiveOperationException | ClassCastException e) {
      throw new IllegalArgumentException(
          "%s; write a public class that implements %s, with a public constructor without arguments"
              .formatted(
                  Objects.requireNonNullElse(e.getCause(), e), NextHopRouter.class.getName()),
          e);
    }
  }
}
