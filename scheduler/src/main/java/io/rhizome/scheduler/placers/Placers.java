// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placers;

import java.util.Optional;
import java.util.ServiceConfigurationError;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The registry of the placement rules that a {@code Placement} may name. Immutable. */
public final class Placers {
  /** The name that stands for the planner's own search. */
  public static final String DEFAULT = "default";

  private static final Pattern NAME = Pattern.compile("[a-z][a-z0-9_]{0,62}");

  private final SortedMap<String, Supplier<? extends Placer>> byName = new TreeMap<>();

  /**
   * Registers the rules.
   *
   * @throws IllegalArgumentException if a name is invalid or already taken
   */
  public Placers(Iterable<? extends Supplier<? extends Placer>> found) {
    for (Supplier<? extends Placer> factory : found) {
      Placer placer = factory.get();
      String name = placer.name();
      if (!NAME.matcher(name).matches()
          || name.equals(DEFAULT)
          || byName.putIfAbsent(name, factory) != null) {
        throw new IllegalArgumentException(
            "placement rule %s: '%s' is taken, or is not a valid name such as near_users"
                .formatted(placer.getClass().getName(), name));
      }
    }
  }

  /**
   * Creates a rule.
   *
   * @return empty for {@link #DEFAULT}
   * @throws IllegalArgumentException if the name is unknown, or the rule refuses its parameters
   */
  public Optional<Placer> create(String name, SortedMap<String, String> parameters) {
    if (name.equals(DEFAULT)) {
      if (!parameters.isEmpty()) {
        throw new IllegalArgumentException("the placement rule 'default' has no parameters");
      }
      return Optional.empty();
    }
    Supplier<? extends Placer> factory = byName.get(name);
    if (factory == null) {
      throw new IllegalArgumentException(
          "there is no placement rule '%s'; there are %s; for your own, give --plugin JAR to this command and to any nodes"
              .formatted(
                  name, Stream.concat(Stream.of(DEFAULT), byName.keySet().stream()).toList()));
    }
    try {
      return Optional.of(factory.get().with(parameters));
    } catch (RuntimeException | LinkageError | ServiceConfigurationError e) {
      throw new IllegalArgumentException(
          "the placement rule '%s' refuses %s: %s".formatted(name, parameters, e.getMessage()), e);
    }
  }
}
