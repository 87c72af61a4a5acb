// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts.rules;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.events.PipelineSighting;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.base.text.Glob;
import io.rhizome.node.protocol.reports.Latencies;
import io.rhizome.text.Durations;
import io.rhizome.v1.AlertInfo;
import io.rhizome.v1.ModelReport;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An Alert document: a choice of problems or of events, or an objective for a model at a site.
 * Immutable.
 */
public final class AlertRule {
  /** The kind of the alerts that events raise. */
  private static final String EVENT = "event";

  /** A label may be the answer of a language model. */
  private static final int MAX_TEXT_CHARS = 128;

  /** The failures that count against an objective: those that the client did not cause. */
  private static final Set<String> SERVER_FAILURES =
      Stream.of(ErrorCode.values())
          .filter(code -> code.http() >= 500 || code == ErrorCode.OVERLOADED)
          .map(code -> code.name().toLowerCase(Locale.ROOT))
          .collect(Collectors.toSet());

  private final String name;
  private final JsonNode spec;
  private final Pattern model;
  private final List<String> sites;
  private final long forMillis;
  private final long windowMillis;

  AlertRule(String name, JsonNode spec) {
    this.name = name;
    this.spec = spec;
    model = Glob.compile(spec.path("model").asText("*"));
    sites = spec.path("sites").valueStream().map(JsonNode::asText).toList();
    forMillis = spec.has(EVENT) ? 0 : millis(spec.path("for").asText("30s"));
    windowMillis =
        spec.has("latency") || spec.has("errors") ? millis(spec.path("window").asText("5m")) : 0;
  }

  private static long millis(String text) {
    return Durations.parseAny(text)
        .orElseThrow(() -> new IllegalArgumentException(text + " is not a duration"))
        .toMillis();
  }

  public String name() {
    return name;
  }

  public boolean isEnabled() {
    return spec.path("enabled").asBoolean(true);
  }

  /** The time for which the condition must hold before the alert fires. */
  long forMillis() {
    return forMillis;
  }

  /** The span of reports that an objective is measured over; 0 for a rule on problems. */
  public long windowMillis() {
    return windowMillis;
  }

  /** True if the rule's condition is narrower than its problem, and may thus be younger. */
  boolean hasThreshold() {
    return spec.path("drift").has("above");
  }

  /** True if the rule takes the problems that no other rule selects. */
  boolean isCatchAll() {
    return spec.path("problem").asText().equals("any");
  }

  /** True if the rule is about this problem, whether or not the problem exceeds its threshold. */
  boolean selects(Problem problem) {
    boolean kind =
        isCatchAll()
            ? problem.severity() != Severity.INFO
            : problem
                .kind()
                .equals(
                    spec.has("drift") ? ProblemKind.DRIFT.label() : spec.path("problem").asText());
    return kind && covers(problem.subject(), problem.site());
  }

  /** A subject may name a version or a part of a model, as {@code m:2} or {@code m/input} do. */
  private boolean covers(String subject, String site) {
    return (sites.isEmpty() || sites.contains(site))
        && Glob.matchesAny(
            model,
            List.of(
                subject, subject.split("[:/ ]", 2)[0], subject.replaceFirst("/(in|out)put$", "")));
  }

  /** Returns a selected problem with the rule's severity, unless it is below the threshold. */
  Optional<Problem> check(Problem problem) {
    JsonNode above = spec.path("drift").path("above");
    return above.isNumber() && problem.score() <= above.asDouble()
        ? Optional.empty()
        : Optional.of(problem.withSeverity(severity(problem.severity())));
  }

  /** True for the alert of an event. Only the node that saw the event knows of it, and sends it. */
  static boolean isOfEvent(AlertInfo alert) {
    return alert.getProblem().getKind().equals(EVENT);
  }

  /** Describes a sighting if the rule is enabled and selects it. */
  public Optional<Problem> check(PipelineSighting seen) {
    JsonNode event = spec.path(EVENT);
    PipelineSighting.Type type = seen.type();
    boolean selected =
        event.path("pipeline").asText().equals(seen.pipeline())
            && isEnabled()
            && (sites.isEmpty() || sites.contains(seen.site()))
            && (event.has("type")
                ? event.path("type").asText().equals(type.text())
                : type != PipelineSighting.Type.LEFT)
            && allows(event.path("zone"), type == PipelineSighting.Type.CROSSED ? "" : seen.place())
            && allows(event.path("line"), type == PipelineSighting.Type.CROSSED ? seen.place() : "")
            && allows(event.path("direction"), seen.direction())
            && (!event.has("labels")
                || event.path("labels").valueStream().anyMatch(one -> allows(one, seen.label())));
    return selected ? Optional.of(describe(seen)) : Optional.empty();
  }

  private static boolean allows(JsonNode wanted, String value) {
    return wanted.isMissingNode() || wanted.asText().equals(value);
  }

  private Problem describe(PipelineSighting seen) {
    String place = cut(seen.place());
    String deed =
        switch (seen.type()) {
          case ENTERED, LEFT -> seen.type().text() + " zone " + place;
          case CROSSED -> "crossed line %s, going %s".formatted(place, seen.direction());
          case FOUND -> place.isEmpty() ? "was found" : "was found in " + place;
        };
    return new Problem(
        EVENT,
        place.isEmpty() ? seen.pipeline() : seen.pipeline() + "/" + place,
        seen.site(),
        severity(Severity.WARNING),
        "%s %s".formatted(cut(seen.label()), deed),
        "see `rhizome pipeline tail " + seen.pipeline() + "`",
        0);
  }

  private static String cut(String text) {
    return text.substring(0, Math.min(text.length(), MAX_TEXT_CHARS));
  }

  /** Returns a problem if a model misses the objective at a site. */
  Optional<Problem> check(ModelReport report, String site) {
    if (!covers(report.getModel(), site)) {
      return Optional.empty();
    }
    return spec.has("latency") ? checkLatency(report, site) : checkErrors(report, site);
  }

  private Optional<Problem> checkLatency(ModelReport report, String site) {
    double percentile = spec.path("latency").path("percentile").asDouble(99);
    String objective = spec.path("latency").path("above").asText();
    Latencies latencies = new Latencies();
    latencies.add(report.getLatency());
    double millis = latencies.quantileMicros(percentile / 100) / 1000.0;
    if (report.getSucceeded() < minRequests() || millis <= millis(objective)) {
      return Optional.empty();
    }
    String fault =
        String.format(
            Locale.ROOT,
            "has a p%s of %.1f ms, above %s,",
            spec.path("latency").path("percentile").asText("99"),
            millis,
            objective);
    return Optional.of(
        missed(
            "latency",
            report,
            site,
            fault,
            "see the queues in `rhizome mesh top`; add copies at the site",
            millis));
  }

  private Optional<Problem> checkErrors(ModelReport report, String site) {
    var failures =
        report.getFailedMap().entrySet().stream()
            .filter(reason -> SERVER_FAILURES.contains(reason.getKey()))
            .toList();
    long failed = failures.stream().mapToLong(Map.Entry::getValue).sum();
    long all = failed + report.getSucceeded();
    double percent = 100.0 * failed / all;
    if (all < minRequests() || percent <= spec.path("errors").path("abovePercent").asDouble()) {
      return Optional.empty();
    }
    String reason = failures.stream().max(Map.Entry.comparingByValue()).orElseThrow().getKey();
    String fault = "failed %d of %d requests, most as %s,".formatted(failed, all, reason);
    return Optional.of(
        missed(
            "errors",
            report,
            site,
            fault,
            "run `rhizome model explain " + report.getModel() + "` at the site",
            percent));
  }

  private Problem missed(
      String kind, ModelReport report, String site, String fault, String remedy, double score) {
    String summary =
        "model %s%s %s in the last %d min"
            .formatted(
                report.getModel(),
                site.isEmpty() ? "" : " at site " + site,
                fault,
                windowMillis / 60_000);
    return new Problem(
        kind, report.getModel(), site, severity(Severity.WARNING), summary, remedy, score);
  }

  private long minRequests() {
    return spec.path("minRequests").asLong(20);
  }

  private Severity severity(Severity usual) {
    return Severity.parse(spec.path("severity").asText(usual.label()));
  }
}
