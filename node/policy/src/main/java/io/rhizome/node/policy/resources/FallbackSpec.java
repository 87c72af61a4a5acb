// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proposal;
import io.rhizome.text.Durations;
import java.time.Duration;
import java.util.List;

/**
 * The models that may answer for the name of a {@code Model} document.
 *
 * @param models their own names, the preferred one first; empty if the name has no fallback
 * @param after the longest wait for a busy model before the next one is asked
 */
public record FallbackSpec(List<String> models, Duration after) {
  /** Shorter than the 15 s after which a stream gets its head without the name of its model. */
  public static final Duration DEFAULT_AFTER = Duration.ofSeconds(10);

  public static final FallbackSpec NONE = new FallbackSpec(List.of(), DEFAULT_AFTER);

  /** Reads the spec of a {@code Model}. */
  public static FallbackSpec of(JsonNode spec) {
    return new FallbackSpec(
        spec.path("fallback").valueStream().map(JsonNode::asText).toList(),
        Durations.parse(spec.path("fallbackAfter").asText()).orElse(DEFAULT_AFTER));
  }

  /**
   * Refuses a fallback, and an alias without versions, while the mesh may have voters of release
   * 0.6, whose schema allows neither. Call it for a proposal whose documents are valid, before it
   * enters the log.
   */
  public static void requireFinishedUpgrade(PolicySnapshot policy, Proposal proposal)
      throws PolicyException {
    if (policy.version() == 0 || policy.isUpgradeFinished()) {
      return;
    }
    for (Change change : proposal.changes()) {
      if (change.key().kind().equals(Kind.MODEL.text())
          && change.body() != null
          && isNew(CanonicalJson.read(change.body()))) {
        throw new PolicyException(
            PolicyException.Code.DENIED,
            change.key()
                + " has a fallback or lists no versions, which release 0.6 cannot read; upgrade all nodes, and then run: `rhizome upgrade finish`");
      }
    }
  }

  private static boolean isNew(JsonNode spec) {
    return spec.has("fallback") || !spec.has("versions");
  }
}
