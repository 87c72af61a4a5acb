// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.routing;

import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.Router;
import java.time.LocalTime;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The routes of one version of policy. It remembers which of them match a model and a tenant, so
 * the cost of a request does not grow with the number of routes. Thread-safe.
 */
final class RouteIndex {
  /** Clients can send any number of names, so the index forgets all matches beyond this many. */
  static final int MAX_MATCHES = 1_024;

  /** Nothing bounds the name that a client asks for, and no model has a longer one. */
  private static final int MAX_NAME_LENGTH = 255;

  private static final Match NO_MATCH = new Match(List.of());

  private final List<Routed> routes;
  private final Map<Key, Match> matches = new ConcurrentHashMap<>();

  /** A route with its router. {@code own} is false if that is the default one. */
  record Routed(Route route, Router router, boolean own) {}

  /** All that {@link Route#isFor} reads of a request. */
  private record Key(String model, String alias, String tenant) {}

  RouteIndex(List<Routed> routes) {
    this.routes =
        routes.stream()
            .sorted(
                Comparator.comparingInt((Routed routed) -> routed.route().specificity())
                    .reversed()
                    .thenComparing(routed -> routed.route().name()))
            .toList();
  }

  /** Returns all routes, the most specific first. */
  List<Routed> all() {
    return routes;
  }

  Match match(Request request) {
    if (routes.isEmpty()) {
      return NO_MATCH;
    }
    Key key = new Key(request.model(), request.alias(), request.client().tenant());
    Match match = matches.get(key);
    if (match == null) {
      match = new Match(routes.stream().filter(routed -> routed.route().isFor(request)).toList());
      if (matches.size() >= MAX_MATCHES) {
        matches.clear();
      }
      if (key.model().length() <= MAX_NAME_LENGTH) {
        matches.put(key, match);
      }
    }
    return match;
  }

  /** The routes that match a request, taken together. */
  static final class Match {
    private final List<Route> routes;
    private final @Nullable Router router;
    private final RouteLimits limits;

    /** Null if the rules depend on the time of day. */
    private final @Nullable RouteRules fixedRules;

    private Match(List<Routed> matching) {
      routes = matching.stream().map(Routed::route).toList();
      router = matching.stream().filter(Routed::own).map(Routed::router).findFirst().orElse(null);
      limits = routes.stream().map(Route::limits).reduce(RouteLimits.NONE, RouteLimits::and);
      fixedRules =
          routes.stream().allMatch(route -> route.windows().isEmpty())
              ? routes.stream().map(Route::rules).reduce(RouteRules.NONE, RouteRules::and)
              : null;
    }

    /** Returns the router of the most specific route that names one. */
    Router routerOr(Router otherwise) {
      return router == null ? otherwise : router;
    }

    RouteLimits limits() {
      return limits;
    }

    RouteRules rules(Supplier<LocalTime> timeOfDay) {
      if (fixedRules != null) {
        return fixedRules;
      }
      LocalTime now = timeOfDay.get();
      RouteRules all = RouteRules.NONE;
      for (Route route : routes) {
        all = all.and(route.rules(now));
      }
      return all;
    }
  }
}
