// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.NodeRights.Vote;
import java.util.List;

/**
 * The field {@code rights} of a {@code Token} and a {@code Node}: {@code
 * {"models":[..],"tenants":[..],"vote":"no"}}. What is absent is not limited.
 */
final class RightsJson {
  static final String FIELD = "rights";

  private RightsJson() {}

  /** Adds the field to a body, and returns the field's value. */
  static ObjectNode write(NodeRights rights, ObjectNode body) {
    ObjectNode json = body.putObject(FIELD);
    writeNames(json, "models", rights.models());
    writeNames(json, "tenants", rights.tenants());
    if (rights.vote() != Vote.YES) {
      json.put("vote", rights.vote().text());
    }
    return json;
  }

  private static void writeNames(ObjectNode json, String field, List<String> names) {
    if (!names.isEmpty()) {
      names.forEach(json.putArray(field)::add);
    }
  }

  /** Reads a body's rights; throws {@link IllegalArgumentException} for an invalid name. */
  static NodeRights read(JsonNode body) {
    JsonNode json = body.path(FIELD);
    return json.isMissingNode()
        ? NodeRights.ALL
        : new NodeRights(
            Vote.of(json.path("vote").asText(Vote.YES.text())),
            json.path("tenants").valueStream().map(JsonNode::asText).toList(),
            json.path("models").valueStream().map(JsonNode::asText).toList());
  }
}
