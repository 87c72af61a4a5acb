// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.text.InputException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The spec of a {@code Rollout} document, for the comparison of its revisions. */
public record RolloutSpec(JsonNode json) {
  /** Nodes run no more rollouts than this. */
  public static final int MAX_ROLLOUTS = 256;

  /** Throws {@link InputException} if changes would add a rollout that nodes would not run. */
  public static void requireRoom(List<Change> changes, PolicySnapshot policy) {
    String kind = Kind.ROLLOUT.text();
    Set<String> names = new HashSet<>();
    policy.list(kind).values().forEach(stored -> names.add(stored.key().name()));
    boolean adds = false;
    for (Change change : changes) {
      if (change.key().kind().equals(kind) && change.body() == null) {
        names.remove(change.key().name());
      } else if (change.key().kind().equals(kind)) {
        adds |= names.add(change.key().name());
      }
    }
    if (adds && names.size() > MAX_ROLLOUTS) {
      throw new InputException(
          "the mesh would have %d rollouts, and the limit is %d; delete finished ones with: `rhizome rollout rm MODEL`"
              .formatted(names.size(), MAX_ROLLOUTS));
    }
  }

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
