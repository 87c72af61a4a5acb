// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts.rules;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.base.text.Glob;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.SitePatterns;
import io.rhizome.v1.AlertInfo;
import io.rhizome.v1.SilenceInfo;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The rules, receivers and silences of one policy version. Immutable. */
public record AlertPolicy(
    List<AlertRule> rules,
    List<AlertReceiver> receivers,
    List<SilenceInfo> silences,
    ExpectedOutages outages) {
  private static final Set<String> KINDS =
      Set.of(Kind.ALERT.text(), Kind.RECEIVER.text(), Kind.SILENCE.text());

  private static final Logger log = LoggerFactory.getLogger(AlertPolicy.class);
  private static final ObjectMapper JSON = new ObjectMapper();

  /** The rules that any receiver turns on. An Alert of the same name replaces one. */
  private static final List<AlertRule> DEFAULTS =
      List.of(
          new AlertRule("problems", JSON.createObjectNode().put("problem", "any")),
          new AlertRule(
              "errors",
              JSON.createObjectNode()
                  .set("errors", JSON.createObjectNode().put("abovePercent", 5))));

  /** True if a change of this kind can change what {@link #of} returns. */
  public static boolean dependsOn(String kind) {
    return KINDS.contains(kind) || SitePatterns.dependsOn(kind);
  }

  public static AlertPolicy of(PolicySnapshot policy) {
    List<AlertReceiver> receivers = read(policy, Kind.RECEIVER, AlertReceiver::of);
    List<AlertRule> rules = read(policy, Kind.ALERT, AlertRule::new);
    if (!receivers.isEmpty()) {
      DEFAULTS.stream()
          .filter(rule -> policy.get(Kind.ALERT.text(), rule.name()).isEmpty())
          .forEach(rules::add);
    }
    return new AlertPolicy(
        rules,
        receivers,
        read(policy, Kind.SILENCE, AlertPolicy::silence),
        new ExpectedOutages(policy));
  }

  private static <T> List<T> read(
      PolicySnapshot policy, Kind kind, BiFunction<String, JsonNode, T> parser) {
    List<T> parsed = new ArrayList<>();
    for (Resource resource : policy.list(kind.text()).values()) {
      try {
        parsed.add(parser.apply(resource.key().name(), JSON.readTree(resource.body())));
      } catch (JsonProcessingException | RuntimeException e) {
        log.warn(
            "{} is ignored, because this release cannot read it: {}",
            resource.key(),
            e.getMessage());
      }
    }
    return parsed;
  }

  private static SilenceInfo silence(String name, JsonNode spec) {
    return SilenceInfo.newBuilder()
        .setName(name)
        .setAlert(spec.path("alert").asText())
        .setSubject(spec.path("subject").asText())
        .setSite(spec.path("site").asText())
        .setUntilMillis(
            OffsetDateTime.parse(spec.path("until").asText()).toInstant().toEpochMilli())
        .setReason(spec.path("reason").asText())
        .build();
  }

  /** Returns the rule of that name, if it is enabled. */
  Optional<AlertRule> rule(String name) {
    return rules.stream().filter(rule -> rule.name().equals(name) && rule.isEnabled()).findFirst();
  }

  /**
   * The enabled rules for a problem. A rule that names its kind displaces those for any problem.
   */
  List<AlertRule> rulesFor(Problem problem) {
    List<AlertRule> selecting = rules.stream().filter(rule -> rule.selects(problem)).toList();
    boolean named = !selecting.stream().allMatch(AlertRule::isCatchAll);
    return selecting.stream()
        .filter(rule -> rule.isEnabled() && rule.isCatchAll() != named)
        .toList();
  }

  public Optional<AlertReceiver> receiver(String name) {
    return receivers.stream().filter(receiver -> receiver.name().equals(name)).findFirst();
  }

  /**
   * The receivers of an alert: those that name its region, or else those that name none. If all
   * name regions, all get the alerts of the whole mesh.
   */
  public List<AlertReceiver> receiversOf(AlertInfo alert) {
    List<AlertReceiver> chosen =
        receivers.stream()
            .filter(receiver -> alert.hasRegion() && receiver.regions().contains(alert.getRegion()))
            .toList();
    if (chosen.isEmpty()) {
      chosen = receivers.stream().filter(receiver -> receiver.regions().isEmpty()).toList();
    }
    if (chosen.isEmpty() && !alert.hasRegion()) {
      chosen = receivers;
    }
    Severity severity = Severity.parse(alert.getProblem().getSeverity());
    return chosen.stream()
        .filter(receiver -> severity.compareTo(receiver.minSeverity()) >= 0)
        .toList();
  }

  public List<SilenceInfo> silencesAt(long nowMillis) {
    return silences.stream().filter(silence -> nowMillis < silence.getUntilMillis()).toList();
  }

  /** Returns a silence that covers the alert now. */
  public Optional<SilenceInfo> silenceOf(AlertInfo alert, long nowMillis) {
    return silencesAt(nowMillis).stream()
        .filter(silence ->
            silence.getAlert().contains("/")
                ? matches(silence.getAlert(), fullNameOf(alert))
                : matches(silence.getAlert(), alert.getRule(), alert.getProblem().getKind()))
        .filter(silence -> matches(silence.getSubject(), alert.getProblem().getSubject()))
        .filter(silence -> matches(silence.getSite(), alert.getProblem().getSite()))
        .findFirst()
        .or(() -> outages.silenceOf(Problem.fromMessage(alert.getProblem()), nowMillis));
  }

  /** Returns the name by which a Silence covers this alert, and no other of its subject. */
  public static String fullNameOf(AlertInfo alert) {
    return String.join(
        "/", alert.getRule(), alert.getProblem().getKind(), alert.getProblem().getSeverity());
  }

  private static boolean matches(String glob, String... names) {
    return glob.isEmpty() || Glob.matchesAny(Glob.compile(glob), List.of(names));
  }
}
