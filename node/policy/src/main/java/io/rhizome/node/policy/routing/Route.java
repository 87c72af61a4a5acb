// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.routing;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.base.text.Glob;
import io.rhizome.node.mesh.members.Places;
import io.rhizome.node.policy.resources.RouterSpec;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.text.Durations;
import java.time.Duration;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * A parsed {@code Route} resource.
 *
 * @param name the resource name
 * @param models matches requested names and the models' own names
 * @param specificity the precedence: routes with tenants rank highest, then longer patterns
 * @param tenants the tenants that the route applies to; empty for all
 * @param rules restricts the nodes that may run or relay requests
 * @param windows the times at which requests are allowed; empty for always
 * @param limits the timeout and retry limits
 */
record Route(
    String name,
    Pattern models,
    int specificity,
    List<String> tenants,
    RouterSpec router,
    RouteRules rules,
    List<TimeWindow> windows,
    RouteLimits limits) {

  /** Parses a schema-validated spec. An exception means that another release wrote it. */
  static Route of(String name, JsonNode spec) {
    String models = spec.path("models").asText();
    List<String> tenants = texts(spec.path("tenants"));
    if (spec.has("maxPolicyAge")) {
      var _ = duration(spec.path("maxPolicyAge")); // Only validated here.
    }
    List<TimeWindow> windows = new ArrayList<>();
    for (JsonNode window : spec.path("timeWindows")) {
      windows.add(TimeWindow.of(window));
    }
    return new Route(
        name,
        Glob.compile(models),
        specificity(models, tenants),
        tenants,
        RouterSpec.of(spec),
        rules(spec),
        List.copyOf(windows),
        new RouteLimits(
            spec.path("repeatable").asBoolean(true),
            spec.has("timeout")
                ? TimeUnit.NANOSECONDS.convert(duration(spec.path("timeout")))
                : Long.MAX_VALUE,
            spec.has("retries")
                ? 1 + spec.path("retries").path("attempts").asInt()
                : Integer.MAX_VALUE,
            spec.path("continueStreams").asBoolean(true),
            spec.path("shareRequests").asBoolean(true),
            name.startsWith(Truncation.ROUTE_PREFIX)));
  }

  /** Creates a substitute for an unparsable route, which rejects all matching requests. */
  static Route unparsable(String name, JsonNode spec) {
    String models = spec.path("models").isTextual() ? spec.path("models").asText() : "*";
    List<String> tenants = texts(spec.path("tenants"));
    return new Route(
        name,
        Glob.compile(models),
        specificity(models, tenants),
        tenants,
        new RouterSpec("", Collections.emptySortedMap()),
        RouteRules.NONE.closedFor("this release cannot read Route/" + name + ", a newer one can"),
        List.of(),
        RouteLimits.NONE);
  }

  private static int specificity(String models, List<String> tenants) {
    int named = models.replace("*", "").length();
    return (tenants.isEmpty() ? 0 : 1 << 10) + 2 * named + (models.contains("*") ? 0 : 1);
  }

  private static RouteRules rules(JsonNode spec) {
    SortedMap<String, Long> bounds = new TreeMap<>();
    for (JsonNode bound : spec.path("latencyBounds")) {
      bounds.merge(
          bound.path("tier").asText(),
          TimeUnit.NANOSECONDS.convert(duration(bound.path("atMost"))),
          Math::min);
    }
    return Places.rulesOf(spec)
        .and(
            new RouteRules(
                List.of(),
                List.of(),
                0,
                bounds,
                spec.path("objective").asText().equals("cost"),
                spec.path("objective").asText().equals("energy"),
                spec.path("loadOnDemand").asBoolean(false),
                ""));
  }

  private static Duration duration(JsonNode text) {
    return Durations.parse(text.asText()).orElseThrow();
  }

  private static List<String> texts(JsonNode array) {
    List<String> texts = new ArrayList<>();
    array.forEach(text -> texts.add(text.asText()));
    return texts;
  }

  boolean isFor(Request request) {
    return Glob.matchesAny(models, request.names())
        && (tenants.isEmpty() || tenants.contains(request.client().tenant()));
  }

  /** The route's rules at that time of day, UTC. */
  RouteRules rules(LocalTime now) {
    return windows.isEmpty() || windows.stream().anyMatch(window -> window.contains(now))
        ? rules
        : rules.closedFor("timeWindows of Route/" + name + " exclude now");
  }
}
