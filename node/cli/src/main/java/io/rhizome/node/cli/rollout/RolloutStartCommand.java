// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.rollout;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.cli.options.WaveText;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.policy.fleet.RolloutEdits;
import io.rhizome.node.policy.resources.ResourceDocument;
import java.math.BigDecimal;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code rhizome rollout start}: writes the Rollout document for a model's next version. */
@Command(
    name = "start",
    description =
        "Start a rollout that compares the answers of both versions. Push the new version afterwards; only one with other vectors is pushed first, with --replace-vectors. The settings of the model's last rollout stay, unless a flag replaces them.")
final class RolloutStartCommand extends RolloutStepCommand {
  @Option(names = "--wave", paramLabel = "SITE[,SITE...]", description = WaveText.HELP)
  List<String> waves = List.of();

  @Option(
      names = "--from",
      paramLabel = "N",
      description = "The old version (default: the current one).")
  @Nullable Long from;

  @Option(
      names = "--to",
      paramLabel = "N",
      description =
          "The new version (default: the newest that is not current yet, or else the next to be pushed).")
  @Nullable Long to;

  @Option(
      names = "--percent",
      paramLabel = "N",
      description =
          "The percentage of a wave's requests that go to the new version during its canary (default: 20).")
  @Nullable Integer percent;

  @Option(
      names = "--duration",
      paramLabel = "DURATION",
      description =
          "The minimum length of a wave's canary, which compares the two versions (default: 5m).")
  @Nullable String duration;

  @Option(
      names = "--min-requests",
      paramLabel = "N",
      description = "The requests that each version must answer in a canary (default: 100).")
  @Nullable Integer minRequests;

  @Option(
      names = "--approval",
      paramLabel = "automatic|manual",
      description = "With manual, each wave after the first waits for `rollout approve`.")
  @Nullable String approval;

  @Option(
      names = "--compare",
      paramLabel = "auto|label|cosine|none",
      description = "The comparison of both versions' answers (default: auto).")
  @Nullable String compare;

  @Option(
      names = "--max-disagreement",
      paramLabel = "PERCENT",
      description = "The share of compared answers that may differ (default: 5).")
  @Nullable BigDecimal maxDisagreement;

  @Override
  ResourceDocument edit(RolloutEdits edits, PolicyView view) {
    ObjectNode fields =
        Json.MAPPER
            .createObjectNode()
            .put("from", from)
            .put("to", to)
            .put("percent", percent)
            .put("duration", duration)
            .put("minRequests", minRequests)
            .put("approval", approval);
    fields.removeNulls();
    if (vectors.replace) {
      // A canary would mix the vectors.
      fields.put("verdict", "complete");
    }
    for (String wave : waves) {
      fields.withArrayProperty("waves").add(WaveText.parse(wave));
    }
    if ("none".equals(compare)) {
      fields.putNull("compare");
    } else {
      fields
          .putObject("compare")
          .put("by", compare)
          .put("maxDisagreement", maxDisagreement)
          .removeNulls();
    }
    return edits.start(fields, view.fleet(), view.currentVersion(model));
  }
}
