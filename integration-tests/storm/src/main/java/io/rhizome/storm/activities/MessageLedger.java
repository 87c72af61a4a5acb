// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.simulator.invariants.Invariant;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Compares the results at one pipeline's sink with the messages that the broker has accepted.
 * Messages repeat their values, so only the ids tell a duplicate from another message: a value must
 * have as many ids as messages. While one node reads the topic, the values must not fall.
 */
final class MessageLedger {
  private final Stage stage;
  private final World world;
  private final String pipeline;
  private final SortedMap<Long, List<MessageTrail>> messages = new TreeMap<>();
  private final Map<Long, Set<String>> ids = new HashMap<>();
  private final Map<String, Long> values = new HashMap<>();

  /** The highest value with a result, of the messages that each connection alone has had. */
  private final Map<MessageTrail.Connection, Long> highest = new HashMap<>();

  MessageLedger(Stage stage, String pipeline) {
    this.stage = stage;
    this.pipeline = pipeline;
    world = stage.world();
  }

  void onAccepted(long value, MessageTrail trail) {
    messages.computeIfAbsent(value, first -> new ArrayList<>()).add(trail);
  }

  /** Notes that another node reads the topic now, which gets the messages without a result. */
  void onNewOwner(MeshNode node) {
    messages.forEach((value, trails) -> {
      if (ids.getOrDefault(value, Set.of()).size() < trails.size()) {
        trails.stream().filter(MessageTrail::wasSent).forEach(trail -> trail.onNewOwner(node));
      }
    });
  }

  private void checkOrder(long value, List<MessageTrail> trails, JsonNode result) {
    var connections = trails.stream().map(MessageTrail::onlyConnection).distinct().toList();
    if (connections.size() == 1
        && connections.get(0).isPresent()
        && highest.merge(connections.get(0).get(), value, Math::max) > value) {
      world.violation(
          "a connection's messages get their results in order", result + " after " + trails);
    }
  }

  void onResult(JsonNode result) {
    long doubled = result.at("/outputs/y/0").asLong(-1);
    long value = doubled / 2;
    List<MessageTrail> trails = messages.get(value);
    if (doubled % 2 != 0 || trails == null) {
      world.violation("each result is the right answer to a message", result.toString());
      return;
    }
    if (!result.path("models").toString().equals("[\"plain:1\"]")) {
      world.violation(Invariant.NAMED_MODEL.text(), result.toString());
    }
    String id = result.path("id").asText();
    Long earlier = values.putIfAbsent(id, value);
    if (earlier != null && earlier != value) {
      world.violation("different messages never share an id", earlier + " and " + result);
    }
    Set<String> known = ids.computeIfAbsent(value, first -> new HashSet<>());
    if (!known.add(id)) {
      world.reached("a result comes twice with one id");
    } else if (known.size() > trails.stream().mapToInt(trail -> trail.mostIds(stage)).sum()) {
      world.violation("a result that comes twice has the same id", result + " after " + trails);
    } else {
      checkOrder(value, trails, result);
      world.reached(
          known.size() > trails.size()
              ? "a redelivery in doubt gets a new id"
              : "a result arrives");
    }
  }

  /** Describes the messages that have no result, if there are any. */
  List<String> unmet() {
    List<Long> missing = new ArrayList<>();
    messages.forEach((value, trails) -> {
      long due = trails.stream().filter(trail -> !trail.mayBeLost(stage)).count();
      if (ids.getOrDefault(value, Set.of()).size() < due) {
        missing.add(value);
      }
    });
    return missing.isEmpty()
        ? List.of()
        : List.of(
            "the sink of %s lacks results for the values %s; the first went to %s"
                .formatted(pipeline, missing, messages.get(missing.get(0))));
  }
}
