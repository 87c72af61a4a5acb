// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import static io.rhizome.node.policy.resources.SemanticChecks.fault;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.base.outbound.Webhook;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.policy.resources.Schemas.Fault;
import io.rhizome.text.Durations;
import io.rhizome.text.Suggestions;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks of the kinds Alert, Receiver and Silence that a schema cannot express. */
final class AlertChecks {
  private static final List<String> CONDITIONS =
      List.of("problem", "latency", "errors", "drift", "event");

  private AlertChecks() {}

  static Optional<Fault> alert(JsonNode spec) {
    List<String> given = CONDITIONS.stream().filter(spec::has).toList();
    if (given.size() > 1 || (given.isEmpty() && spec.path("enabled").asBoolean(true))) {
      return fault(
          "/spec", "give exactly one of problem, latency, errors, drift and event; found " + given);
    }
    if (spec.has("event")) {
      return event(spec);
    }
    List<String> kinds =
        Stream.concat(Stream.of("any"), Stream.of(ProblemKind.values()).map(ProblemKind::label))
            .toList();
    String kind = spec.path("problem").asText("any");
    if (!kinds.contains(kind)) {
      return fault(
          "/spec/problem",
          "there is no problem '" + kind + "'" + Suggestions.suggestion("", kind, kinds));
    }
    for (String field : List.of("window", "minRequests")) {
      if (spec.has(field) && !spec.has("latency") && !spec.has("errors")) {
        return fault(
            "/spec/" + field, "applies only to latency and errors; remove it, or use 'for'");
      }
    }
    String text = spec.path("window").asText("5m");
    Duration window = Durations.parse(text).orElse(Duration.ZERO);
    return window.toMinutes() >= 1
            && window.toMinutes() <= 60
            && window.equals(Duration.ofMinutes(window.toMinutes()))
        ? Optional.empty()
        : fault("/spec/window", "must be whole minutes from 1m to 1h, not " + text);
  }

  private static Optional<Fault> event(JsonNode spec) {
    for (String field : List.of("for", "window", "minRequests", "model")) {
      if (spec.has(field)) {
        return fault(
            "/spec/" + field, "does not apply to an event, which fires at once; remove it");
      }
    }
    JsonNode event = spec.path("event");
    String type = event.path("type").asText();
    boolean atLine = event.has("line") || event.has("direction") || type.equals("crossed");
    boolean atZone = event.has("zone") || type.equals("entered") || type.equals("left");
    return (atLine && atZone) || (type.equals("found") && (atLine || atZone))
        ? fault(
            "/spec/event",
            "no event has all of these: zone goes with entered and left, line and direction with crossed")
        : Optional.empty();
  }

  static Optional<Fault> receiver(JsonNode spec) {
    if (spec.has("url") == spec.has("urlSecret")) {
      return fault("/spec", "give either url or urlSecret, and not both");
    }
    if (spec.has("url") && Webhook.parseUrl(spec.path("url").asText()).isEmpty()) {
      return fault(
          "/spec/url",
          "must be a URL such as https://alerts.example/hook, without a user or password; name those with tokenSecret");
    }
    return SemanticChecks.ca("/spec", spec, "url", "https");
  }

  static Optional<Fault> silence(JsonNode spec) {
    String until = spec.path("until").asText();
    try {
      return OffsetDateTime.parse(until).getYear() <= 9999 ? Optional.empty() : badEnd(until);
    } catch (DateTimeParseException e) {
      return badEnd(until);
    }
  }

  private static Optional<Fault> badEnd(String until) {
    return fault("/spec/until", "must be a time such as 2030-01-31T06:00:00Z, not '" + until + "'");
  }
}
