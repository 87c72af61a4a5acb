// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import io.rhizome.text.Suggestions;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the methods of a user's router that look like hooks, but that nothing would call. */
public final class Hooks {
  private static final Pattern HANDLER = Pattern.compile("on[A-Z_].*");

  private Hooks() {}

  /**
   * Throws {@link IllegalArgumentException} if a public method is named like a method of {@code
   * api}, or like a handler, and overrides nothing.
   */
  public static void check(Class<?> router, Class<?> api) {
    if (router.getName().startsWith("io.rhizome.scheduler.")) {
      return;
    }
    SortedSet<String> hooks =
        Stream.of(api.getMethods())
            .filter(hook -> !Modifier.isStatic(hook.getModifiers()))
            .map(Method::getName)
            .collect(Collectors.toCollection(TreeSet::new));
    List<Method> own =
        Stream.of(router.getMethods())
            .filter(method -> !method.getDeclaringClass().isInterface() && !method.isBridge())
            .filter(method ->
                method.getDeclaringClass() != Object.class
                    && !Modifier.isStatic(method.getModifiers()))
            .sorted(Comparator.comparing(Method::toString))
            .toList();
    Set<String> implemented = new TreeSet<>();
    own.stream()
        .filter(method -> isDeclared(router, method))
        .forEach(method -> implemented.add(method.getName()));
    for (Method method : own) {
      String name = method.getName();
      Optional<String> meant =
          Suggestions.of(name, hooks)
              .or(() -> findAbbreviated(method, api))
              .filter(hook -> !implemented.contains(hook) && hook.charAt(0) == name.charAt(0));
      if (!implemented.contains(name) && (meant.isPresent() || HANDLER.matcher(name).matches())) {
        throw new IllegalArgumentException(
            "nothing would call the method %s of %s; %s, or make it private"
                .formatted(
                    name,
                    router.getName(),
                    meant
                        .map(hook ->
                            "override %s of %s, with @Override"
                                .formatted(hook, api.getSimpleName()))
                        .orElse("override one of " + String.join(", ", hooks))));
      }
    }
  }

  /** Returns the hook that has a method's parameters, and whose name begins with the method's. */
  private static Optional<String> findAbbreviated(Method method, Class<?> api) {
    return Stream.of(api.getMethods())
        .filter(hook -> hook.getName().startsWith(method.getName()) && hook.getParameterCount() > 0)
        .filter(hook -> Arrays.equals(hook.getParameterTypes(), method.getParameterTypes()))
        .map(Method::getName)
        .min(Comparator.naturalOrder());
  }

  /** True if one of the interfaces of a class has the method. */
  private static boolean isDeclared(@Nullable Class<?> type, Method method) {
    return type != null
        && (isDeclared(type.getSuperclass(), method)
            || Stream.of(type.getInterfaces())
                .flatMap(each -> Stream.of(each.getMethods()))
                .anyMatch(other ->
                    other.getName().equals(method.getName())
                        && Arrays.equals(other.getParameterTypes(), method.getParameterTypes())));
  }
}
