// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

/**
 * The fields that a stored document or a backup may have, although its schema lacks them. They
 * never had an effect. A node cannot rewrite signed policy, so it reads past them.
 */
final class RetiredFields {
  private RetiredFields() {}

  /** Removes them from a spec, and returns that spec. */
  static JsonNode remove(String kind, JsonNode spec) {
    if (kind.equals(Kind.MESH.text()) && spec instanceof ObjectNode fields) {
      fields.remove("defaults");
      if (fields.get("policy") instanceof ObjectNode policy) {
        policy.remove("replaceVoterAfter");
      }
    }
    return spec;
  }
}
