// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.resources;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;

/** The spec of a {@code Rollout} document, for the comparison of its revisions. */
public record RolloutSpec(JsonNode json) {
  /** Reads a resource's body. */
  public static RolloutSpec of(String body) {
    return new RolloutSpec(CanonicalJson.read(body));
  }

  public long from() {
    return json.path("from").asLong();
  }

  public long to() {
    return json.path("to").asLong();
  }

  public int attempt() {
    return json.path("attempt").asInt(1);
  }

  /** The operator's verdict, {@code complete} or {@code revert}; empty if there is none. */
  public String verdict() {
    return json.path("verdict").asText();
  }

  /** True if this revision has the versions of an earlier one, and asks for no further attempt. */
  public boolean continues(RolloutSpec earlier) {
    return from() == earlier.from() && to() == earlier.to() && attempt() <= earlier.attempt();
  }

  /** True if both revisions ask for the same trials. */
  public boolean hasSettingsOf(RolloutSpec other) {
    return settings().equals(other.settings());
  }

  /** Returns a copy of the spec without the fields that the rollout commands set on the way. */
  public ObjectNode settings() {
    ObjectNode copy = json.deepCopy();
    return copy.remove(List.of("verdict", "approvedWave", "attempt"));
  }
}
