// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.sources;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.sources.Mosquitto;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** The results that a subscriber of a sink's broker has received. Times are Unix milliseconds. */
final class ArrivedResults {
  private final Mosquitto.Messages messages;

  /** A result, and the time at which the subscriber got it. */
  record Arrival(long millis, JsonNode result) {
    String id() {
      return result.path("id").asText();
    }

    String node() {
      return result.path("node").asText();
    }

    /** Returns the time at which the input reached the pipeline's node. */
    long inputMillis() {
      return Instant.parse(result.path("time").asText()).toEpochMilli();
    }
  }

  ArrivedResults(Mosquitto broker) throws IOException {
    messages = broker.watchArrivals(PlantAndCloud.RESULTS);
  }

  List<Arrival> all() throws IOException {
    // The death of a camera is a message too, and no result.
    return messages.get().stream()
        .filter(line -> !line.at("/message/event").asText().equals("down"))
        .map(line ->
            new Arrival(Math.round(1000 * line.path("arrival").asDouble()), line.path("message")))
        .toList();
  }

  /** Returns the results that arrived after a time. */
  List<Arrival> since(long millis) throws IOException {
    return all().stream().filter(arrival -> arrival.millis() > millis).toList();
  }

  Set<String> ids() throws IOException {
    return all().stream().map(Arrival::id).collect(Collectors.toSet());
  }

  /** Waits for the first result of an input that reaches a node from now on. */
  Arrival awaitFresh() throws IOException {
    long now = System.currentTimeMillis();
    ThreeSites.require("a fresh result", () -> firstOfInputAfter(now).isPresent());
    return firstOfInputAfter(now).orElseThrow();
  }

  private Optional<Arrival> firstOfInputAfter(long millis) throws IOException {
    return all().stream().filter(arrival -> arrival.inputMillis() > millis).findFirst();
  }
}
