// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.python;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.simulator.agent.Agent;
import java.util.List;
import java.util.stream.StreamSupport;

/**
 * The messages between the simulator and Python. Each is a line with a JSON object that has a
 * {@code type}.
 *
 * <pre>
 * the simulator sends                     Python answers
 * decide {request, nodes, answered,       choice {node, backup, probe}
 *         outcomes, reports, refusals}
 * inquire {the same}                      ask {nodes, wait_ms}
 *
 * if Python is the child:                 (or error {message}, to any message)
 * start {file, class, parameters, seed}   done {methods}
 * hop {router, method, packet, site...}   result {value}
 * end {outcomes}                          done
 *
 * if Python is the parent:                (or reset, to any message)
 * ready {protocol}                        reset {seed, methods}
 * end {outcomes, results}                 reset {seed, methods}
 * error {message}                         nothing
 * </pre>
 */
final class Messages {
  /** Users keep copies of the module. Raise this here and there if an older copy would fail. */
  static final int PROTOCOL = 1;

  private static final ObjectMapper JSON =
      JsonMapper.builder()
          .enable(JsonWriteFeature.ESCAPE_NON_ASCII)
          .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .build();

  private Messages() {}

  static ObjectNode of(String type) {
    return JSON.createObjectNode().put("type", type);
  }

  static ObjectNode question(
      String type, Agent.Question request, List<Agent.Candidate> nodes, Agent.News news) {
    return of(type, news).putPOJO("request", request).putPOJO("nodes", nodes);
  }

  static Agent.Choice choice(JsonNode answer) {
    return new Agent.Choice(
        answer.path("node").asText(), answer.path("backup").asText(), texts(answer.path("probe")));
  }

  static Agent.Ask ask(JsonNode answer) {
    return new Agent.Ask(texts(answer.path("nodes")), answer.path("wait_ms").asDouble());
  }

  static List<String> texts(JsonNode array) {
    return StreamSupport.stream(array.spliterator(), false).map(JsonNode::asText).toList();
  }

  static ObjectNode of(String type, Agent.News news) {
    return of(type)
        .putPOJO("outcomes", news.outcomes())
        .putPOJO("reports", news.reports())
        .putPOJO("refusals", news.refusals());
  }

  static boolean hasType(JsonNode message, String type) {
    return message.path("type").asText().equals(type);
  }

  static String format(Object message) {
    try {
      return JSON.writeValueAsString(message);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("a message has only plain values", e);
    }
  }

  /** Returns a message without a type if the line is not JSON. */
  static JsonNode parse(String line) {
    try {
      return JSON.readTree(line);
    } catch (JsonProcessingException e) {
      return JSON.missingNode();
    }
  }
}
