// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The client id and the certificate of a source or sink at its broker. Absent texts are empty.
 *
 * <p>A broker ends a connection when another comes with the same id. So each connection of a sink
 * derives an id of its own.
 */
public record BrokerClient(String id, String certificateSecret, String keySecret) {
  private static final String NODE = "{node}";

  /** A client id at a broker, and the JSON pointer of the field that it comes from. */
  public record Use(String pointer, String broker, String id) {
    public boolean collidesWith(Use other) {
      return broker.equals(other.broker) && id.equals(other.id);
    }
  }

  static BrokerClient read(JsonNode fields) {
    String certificate = fields.path("certificateSecret").asText();
    return new BrokerClient(
        fields.path("clientId").asText(),
        certificate,
        fields.path("keySecret").asText(certificate));
  }

  /** True if the document sets an id that is the same at all nodes. */
  public boolean hasFixedId() {
    return !id.isEmpty() && !id.contains(NODE);
  }

  /** The id with which a node delivers its queue, also after the pipeline has moved. */
  public Optional<String> resultsId(String node) {
    return id.isEmpty() ? Optional.empty() : Optional.of(id.replace(NODE, node));
  }

  /** The id with which any owner publishes the retained state. */
  public Optional<String> stateId() {
    return ownersId("state");
  }

  /** The id with which any owner publishes the retained snapshots. */
  public Optional<String> snapshotId() {
    return ownersId("snapshot");
  }

  private Optional<String> ownersId(String purpose) {
    return hasFixedId() ? Optional.of(id + "-" + purpose) : resultsId(purpose);
  }

  /** Lists the ids that the spec of a pipeline sets or reserves. */
  public static List<Use> usesIn(JsonNode spec) {
    List<Use> uses = new ArrayList<>();
    JsonNode source = spec.path("source");
    if (source.has("clientId")) {
      uses.add(new Use("/spec/source/clientId", source.path("mqtt").asText(), read(source).id));
    }
    for (int i = 0; i < spec.path("sinks").size(); i++) {
      JsonNode sink = spec.path("sinks").path(i);
      String pointer = "/spec/sinks/" + i + "/clientId";
      BrokerClient client = read(sink);
      Stream.of(client.resultsId(NODE), client.stateId(), client.snapshotId())
          .flatMap(Optional::stream)
          .forEach(id -> uses.add(new Use(pointer, sink.path("mqtt").asText(), id)));
    }
    return uses;
  }
}
