// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.alert;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.text.Glob;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.policy.CommittedLine;
import io.rhizome.node.cli.policy.PolicyOption;
import io.rhizome.node.cli.policy.PolicyView;
import io.rhizome.node.observability.alerts.rules.AlertPolicy;
import io.rhizome.node.observability.alerts.rules.AlertRule;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.fleet.ApplyWarnings;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.PlannedChange;
import io.rhizome.node.policy.resources.ResourceDocument;
import io.rhizome.node.policy.resources.ResourceYaml;
import io.rhizome.text.ConfigException;
import io.rhizome.text.Durations;
import io.rhizome.text.Printable;
import io.rhizome.text.Suggestions;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome alert silence}: adds a Silence to policy, and deletes those that have ended. */
@Command(
    name = "silence",
    description =
        "Hold back the messages of some alerts for a time. `rhizome policy rm Silence/NAME` ends that early.")
final class AlertSilenceCommand implements Callable<Integer> {
  /** Keeps the commit within the limit on changes. */
  private static final int MAX_DELETIONS = 32;

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin PolicyOption policy = new PolicyOption();

  @Parameters(
      paramLabel = "ALERT",
      arity = "0..1",
      description = "The name of an alert or a kind of problem; '*' for all.")
  String alert = "";

  @Option(
      names = "--subject",
      paramLabel = "NAME",
      description = "Only alerts about this node, model or site.")
  String subject = "";

  @Option(names = "--site", paramLabel = "SITE", description = "Only alerts of this site.")
  String site = "";

  @Option(
      names = "--for",
      required = true,
      paramLabel = "DURATION",
      description = "The length of the silence, such as 2h; at most 365d.")
  String length = "";

  @Option(names = "--reason", paramLabel = "TEXT", description = "A note for other operators.")
  String reason = "";

  @Override
  public Integer call() throws IOException {
    Duration duration =
        Durations.parse(length)
            .filter(given -> given.toDays() <= 365)
            .orElseThrow(() ->
                new ConfigException(
                    "--for must be a duration such as 30m or 2h, at most 365d, not '"
                        + length
                        + "'"));
    if ((alert + subject + site).isEmpty()) {
      throw new ConfigException("name an alert, --subject or --site; '*' silences all alerts");
    }
    Instant now = Instant.now();
    Instant until = now.plus(duration).truncatedTo(ChronoUnit.SECONDS);
    try (PolicyView view = policy.openExcerpt()) {
      AlertPolicy alerts = AlertPolicy.of(view.snapshot());
      requireKnown(alerts);
      ResourceDocument document = document("silence-" + (view.snapshot().version() + 1), until);
      List<Change> changes =
          new ArrayList<>(List.of(PlannedChange.of(document, view.snapshot()).change()));
      alerts.silences().stream()
          .filter(silence -> silence.getUntilMillis() <= now.toEpochMilli())
          .limit(MAX_DELETIONS)
          .map(silence -> new ResourceKey(Kind.SILENCE.text(), silence.getName()))
          .forEach(ended -> changes.add(Change.delete(ended, view.version(ended))));
      CommittedLine.print(
          document.key(),
          document.key() + ", which ends at " + until + ",",
          "created",
          view.propose(changes),
          policy.json,
          spec.commandLine().getOut());
      ApplyWarnings.of(List.of(document), view.snapshot(), view.fleet())
          .forEach(warning ->
              spec.commandLine().getErr().println("warning: " + Printable.escape(warning)));
      return 0;
    }
  }

  /** Refuses a mistyped name, which would silence nothing. */
  private void requireKnown(AlertPolicy alerts) {
    List<String> known =
        Stream.of(
                alerts.rules().stream().map(AlertRule::name),
                Stream.of(ProblemKind.values()).map(ProblemKind::label),
                Stream.of("latency", "errors"))
            .flatMap(names -> names)
            .distinct()
            .toList();
    if (!alert.isEmpty() && !Glob.matchesAny(Glob.compile(alert), known)) {
      throw new ConfigException(
          "there is no alert or kind of problem '"
              + alert
              + "'"
              + Suggestions.suggestion("", alert, known));
    }
  }

  private ResourceDocument document(String name, Instant until) {
    ObjectNode document =
        Json.MAPPER
            .createObjectNode()
            .put("kind", Kind.SILENCE.text())
            .put("name", name)
            .put("version", Change.ABSENT);
    document
        .putObject("spec")
        .put("alert", alert)
        .put("subject", subject)
        .put("site", site)
        .put("reason", reason)
        .put("until", until.toString())
        .removeIf(value -> value.asText().isEmpty());
    return ResourceYaml.parse("the silence", document.toString()).get(0);
  }
}
