// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.telemetry;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.bench.Readings;
import io.rhizome.node.observability.reports.Minutes;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * Compares what port knows after ship's outage with what happened.
 *
 * @param requests the requests that clients sent between {@code beganMillis} and {@code
 *     restoredMillis}
 */
record OutageRecords(
    TelemetrySites sites, long beganMillis, long cutMillis, long restoredMillis, long requests) {
  private static final Map<String, Integer> NODES = Map.of("port", 3, "ship", 2);

  /** Each side records each of these once. */
  private static final List<String> EVENTS =
      List.of("site-away|site-cut-off", "site-returned|site-reconnected", "alert-fired");

  /** Returns the records of each kind that are missing or doubled. */
  Readings count() throws IOException, InterruptedException {
    long first = Minutes.of(beganMillis);
    long end = Minutes.of(restoredMillis) + 1;
    JsonNode reports =
        TelemetrySites.read(
                sites.node("port1"),
                "reports?region=eu&by_site=true&step_minutes=1&from_millis=%d&to_millis=%d"
                    .formatted(first * Minutes.MILLIS, end * Minutes.MILLIS))
            .path("reports");

    long whole =
        reports
            .valueStream()
            .filter(report ->
                report.path("node_minutes").asInt()
                    == NODES.getOrDefault(report.path("site").asText(), 0))
            .count();
    long counted = 0;
    for (JsonNode report : reports) {
      for (JsonNode model : report.path("models")) {
        counted +=
            model.path("succeeded").asLong()
                + model.path("failed").valueStream().mapToLong(JsonNode::asLong).sum();
      }
    }
    return new Readings()
        .with("wrong_minutes", (double) Math.abs((end - first) * NODES.size() - whole))
        .with("wrong_requests", (double) Math.abs(requests - counted))
        .with("wrong_events", (double) wrongEvents())
        .with("wrong_spans", (double) sites.inbox.wrongSpans(requests));
  }

  private long wrongEvents() throws IOException, InterruptedException {
    List<JsonNode> events = eventsAt("port1");
    long wrong =
        events.size()
            - events.stream()
                .map(event -> List.of(event.path("kind"), event.path("text")))
                .distinct()
                .count();
    for (String side : NODES.keySet()) {
      for (String kinds : EVENTS) {
        wrong +=
            Math.abs(
                1
                    - events.stream()
                        .filter(event ->
                            event.path("observer_site").asText().equals(side)
                                && event.path("kind").asText().matches(kinds))
                        .count());
      }
    }
    List<JsonNode> texts = events.stream().map(event -> event.path("text")).toList();
    return wrong
        + eventsAt("ship1").stream().filter(event -> !texts.contains(event.path("text"))).count();
  }

  private List<JsonNode> eventsAt(String host) throws IOException, InterruptedException {
    return TelemetrySites.read(sites.node(host), "events?region=eu&from_millis=" + cutMillis)
        .path("events")
        .valueStream()
        .toList();
  }
}
