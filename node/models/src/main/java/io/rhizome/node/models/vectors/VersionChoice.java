// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.vectors;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.resources.CanonicalJson;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.RolloutSpec;
import java.util.List;
import java.util.stream.Stream;

/**
 * The versions to which a {@code Model} or a {@code Rollout} sends the requests for its name.
 *
 * @param versions in ascending order
 * @param splits true if they answer side by side; otherwise the newest one that exists answers
 */
record VersionChoice(ResourceKey document, String model, List<Long> versions, boolean splits) {
  static final List<String> KINDS = List.of(Kind.MODEL.text(), Kind.ROLLOUT.text());

  /** Reads a document of one of the {@link #KINDS}. */
  static VersionChoice of(ResourceKey document, String body) {
    if (document.kind().equals(Kind.ROLLOUT.text())) {
      RolloutSpec rollout = RolloutSpec.of(body);
      return switch (rollout.verdict()) {
        case "complete" ->
            new VersionChoice(document, document.name(), List.of(rollout.to()), false);
        case "revert" ->
            new VersionChoice(document, document.name(), List.of(rollout.from()), false);
        default ->
            new VersionChoice(
                document,
                document.name(),
                Stream.of(rollout.from(), rollout.to()).sorted().toList(),
                true);
      };
    }
    JsonNode spec = CanonicalJson.read(body);
    List<JsonNode> shares =
        spec.path("traffic")
            .valueStream()
            .filter(share -> share.path("percent").asInt() > 0)
            .map(share -> share.path("version"))
            .toList();
    Stream<JsonNode> listed =
        shares.isEmpty() ? spec.path("versions").valueStream() : shares.stream();
    return new VersionChoice(
        document,
        spec.path("model").asText(document.name()),
        listed.map(JsonNode::asLong).sorted().toList(),
        shares.size() > 1);
  }

  /** Says how to end the split. */
  String remedyOfSplit() {
    return document.kind().equals(Kind.ROLLOUT.text())
        ? "set `verdict: complete`, as `rhizome rollout start %1$s --replace-vectors` and `rhizome rollout complete %1$s` do"
            .formatted(model)
        : "give all of its traffic to one version";
  }
}
