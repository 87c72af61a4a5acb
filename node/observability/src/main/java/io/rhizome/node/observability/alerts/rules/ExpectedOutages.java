// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts.rules;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Suppliers;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.resources.CanonicalJson;
import io.rhizome.node.policy.resources.SitePatterns;
import io.rhizome.node.policy.routing.TimeWindow;
import io.rhizome.v1.SilenceInfo;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The silences that follow from the {@code expectedOutages} of sites. Thread-safe. */
public final class ExpectedOutages {
  /** After an outage, nodes must find each other, and their alerts must resolve. */
  private static final Duration GRACE = Duration.ofMinutes(5);

  /** The problems that a missing link causes. A full disk or an intruder is told at any time. */
  private static final List<ProblemKind> CAUSED =
      List.of(
          ProblemKind.SITE_ABSENT,
          ProblemKind.SITE_CUT_OFF,
          ProblemKind.NODE_ABSENT,
          ProblemKind.LINK_BROKEN,
          ProblemKind.LINK_BLOCKED,
          ProblemKind.LINK_STALLED,
          ProblemKind.WAY_ENDS,
          ProblemKind.PROXY_FAILING,
          ProblemKind.POLICY_OLD,
          ProblemKind.MODEL_SHORT,
          ProblemKind.TRACES_WAITING,
          ProblemKind.RECEIVER_FAILING,
          ProblemKind.PIPELINE_SINK,
          ProblemKind.PIPELINE_ESCALATION);

  /** The windows of all sites. Reading them parses every enrollment, so it waits for an alert. */
  private final Supplier<Map<String, List<TimeWindow>>> windows;

  ExpectedOutages(PolicySnapshot policy) {
    windows = Suppliers.memoize(() -> read(policy));
  }

  private static Map<String, List<TimeWindow>> read(PolicySnapshot policy) {
    Map<String, List<TimeWindow>> bySite = new TreeMap<>();
    SitePatterns.knownSites(policy).forEach(site -> bySite.put(site, List.of()));
    for (Resource site : SitePatterns.expand(policy).resources().values()) {
      try {
        bySite.put(
            site.key().name(),
            CanonicalJson.read(site.body()).findValues("expectedOutages").stream()
                .flatMap(JsonNode::valueStream)
                .map(TimeWindow::of)
                .map(outage -> new TimeWindow(outage.start(), outage.length().plus(GRACE)))
                .toList());
      } catch (DateTimeException | NoSuchElementException ofLaterRelease) {
        bySite.put(site.key().name(), List.of());
      }
    }
    return bySite;
  }

  /** Returns a silence if an outage explains the problem now. */
  Optional<SilenceInfo> silenceOf(Problem problem, long nowMillis) {
    if (CAUSED.stream().noneMatch(problem::is)) {
      return Optional.empty();
    }
    LocalTime now = LocalTime.ofInstant(Instant.ofEpochMilli(nowMillis), ZoneOffset.UTC);
    Predicate<String> isOut =
        site ->
            windows.get().getOrDefault(site, List.of()).stream()
                .anyMatch(window -> window.contains(now));
    // A head office whose ships are all out seems cut off itself.
    boolean isAlone =
        (problem.is(ProblemKind.SITE_CUT_OFF) || problem.is(ProblemKind.SITE_ABSENT))
            && areAllOthers(problem, isOut);
    return isOut.test(problem.site()) || isAlone
        ? Optional.of(
            SilenceInfo.newBuilder().setName("expectedOutages").setSite(problem.site()).build())
        : Optional.empty();
  }

  private boolean areAllOthers(Problem problem, Predicate<String> isOut) {
    Set<String> sites = windows.get().keySet();
    return sites.size() > 1 && sites.stream().allMatch(isOut.or(problem.site()::equals));
  }
}
