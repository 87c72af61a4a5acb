// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.ResourceKey;

/**
 * The body of {@code Founding}.
 *
 * @param founder the first voter
 * @param mesh the mesh id, which proposals must name
 * @param release the release that founded the mesh; empty before 0.7
 */
record FoundingBody(NodeId founder, String mesh, String release) {
  String text() {
    ObjectNode body = EnrollmentJson.MAPPER.createObjectNode();
    body.put("founder", founder.toString());
    body.put("mesh", EnrollmentJson.requireName("mesh", mesh));
    if (!release.isEmpty()) {
      body.put("release", release);
    }
    return body.toString();
  }

  static FoundingBody parse(ResourceKey key, String body) {
    JsonNode json = EnrollmentJson.read(key, body);
    return new FoundingBody(
        NodeId.parse(json.path("founder").asText()),
        json.path("mesh").asText(),
        json.path("release").asText());
  }
}
