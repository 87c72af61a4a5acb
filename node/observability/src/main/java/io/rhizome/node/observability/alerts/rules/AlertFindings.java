// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts.rules;

import io.rhizome.node.base.problem.Observation;
import io.rhizome.node.base.problem.Observation.Source;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.v1.AlertInfo;
import io.rhizome.v1.ModelReport;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportAnswer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/** The conditions that hold in one round, and those that cannot be judged for lack of reports. */
public final class AlertFindings {
  /** A rule's condition, with the evidence for it. */
  record Finding(AlertInfo alert, Observation evidence) {}

  private final AlertPolicy policy;
  private final UnaryOperator<String> regionOfSite;
  private final List<String> sitesOfRegion;
  private final Predicate<Problem> hidden;
  private final Set<Long> holding = new HashSet<>();
  private final List<Finding> found = new ArrayList<>();
  private final Set<String> sitesWithProblemReports = new HashSet<>();
  private final Map<String, Set<String>> measuredSitesByRule = new HashMap<>();

  /**
   * Starts a round.
   *
   * @param sitesOfRegion the sites whose reports this node reads
   * @param hidden tests whether a problem's node or site is out of reach
   */
  public AlertFindings(
      AlertPolicy policy,
      UnaryOperator<String> regionOfSite,
      List<String> sitesOfRegion,
      Predicate<Problem> hidden) {
    this.policy = policy;
    this.regionOfSite = regionOfSite;
    this.sitesOfRegion = sitesOfRegion;
    this.hidden = hidden;
  }

  public void addProblem(Observation seen) {
    for (AlertRule rule : policy.rulesFor(seen.problem())) {
      Long heldMillis = rule.hasThreshold() ? null : seen.heldMillis();
      rule.check(seen.problem())
          .ifPresent(fault ->
              add(rule, new Observation(fault, seen.source(), seen.seenMillis(), heldMillis)));
    }
  }

  /** Adds an event that this node has seen since the last round, and that a rule selects. */
  public void addEvent(String rule, Problem event, long nowMillis) {
    policy
        .rule(rule)
        .ifPresent(found -> add(found, new Observation(event, Source.OWN_VIEW, nowMillis, 0L)));
  }

  /** Notes that the reported problems of these sites have been added. */
  public void addReportingSites(ReportAnswer answer) {
    answer.getReportsList().forEach(report -> sitesWithProblemReports.add(report.getSite()));
  }

  /** Checks an objective against one report of its window for each site. */
  public void addMeasured(AlertRule rule, ReportAnswer answer, long nowMillis) {
    for (Report report : answer.getReportsList()) {
      measuredSitesByRule
          .computeIfAbsent(rule.name(), name -> new HashSet<>())
          .add(report.getSite());
      for (ModelReport model : report.getModelsList()) {
        rule.check(model, report.getSite())
            .ifPresent(fault -> add(rule, new Observation(fault, Source.REPORT, nowMillis, null)));
      }
    }
  }

  private void add(AlertRule rule, Observation evidence) {
    Problem fault = evidence.problem();
    AlertInfo.Builder alert =
        AlertInfo.newBuilder().setRule(rule.name()).setProblem(fault.toMessage());
    if (!fault.site().isEmpty() || !fault.isSeenByAll()) {
      alert.setRegion(regionOfSite.apply(fault.site()));
    }
    found.add(new Finding(alert.build(), evidence));
    if (evidence.source() != Source.ENDED) {
      holding.add(AlertTracker.idOf(alert.build()));
    }
  }

  /** True if the condition of that alert holds. */
  boolean has(long alertId) {
    return holding.contains(alertId);
  }

  List<Finding> found() {
    return found;
  }

  /** True if an alert that was not found may still hold. */
  boolean isUnknown(AlertRule rule, AlertInfo alert, boolean seenHere) {
    Problem problem = Problem.fromMessage(alert.getProblem());
    if (hidden.test(problem)) {
      return true;
    }
    // A site that was retired, or has moved to another region, never reports here again.
    if (seenHere || (!problem.site().isEmpty() && !sitesOfRegion.contains(problem.site()))) {
      return false;
    }
    if (rule.windowMillis() > 0) {
      return !measuredSitesByRule.getOrDefault(rule.name(), Set.of()).contains(problem.site());
    }
    return problem.site().isEmpty()
        ? sitesWithProblemReports.isEmpty()
        : !sitesWithProblemReports.contains(problem.site());
  }
}
