// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import io.rhizome.node.base.problem.Observation;
import io.rhizome.node.base.problem.Observation.Source;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.v1.EndedProblem;
import io.rhizome.v1.ProblemInfo;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportAnswer;
import io.rhizome.v1.ReportQuery;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Takes the problems of other nodes out of reports, and merges them with a node's own. */
public final class ReportedProblems {
  /** The most severe first. The end of a way precedes the problems that it causes. */
  static final Comparator<Problem> ORDER =
      Comparator.comparing(Problem::severity)
          .reversed()
          .thenComparing(problem -> !problem.is(ProblemKind.WAY_ENDS))
          .thenComparing(Problem::kind)
          .thenComparing(Problem::site)
          .thenComparing(Problem::subject);

  private ReportedProblems() {}

  /** A query for the last five minutes of each site. It names no existing model, to stay small. */
  public static ReportQuery.Builder query() {
    return ReportQuery.newBuilder().setBySite(true).setStepMinutes(1).setModel("(none)");
  }

  /**
   * Returns the problems in the newest report of each site. A node that is missing from it keeps
   * its earlier problems. Leaves out the problems that the node {@code self} sees itself, because
   * its view is newer.
   */
  public static List<Observation> newest(ReportAnswer answer, String self) {
    Map<String, List<Observation>> bySite = new HashMap<>();
    for (Report report : answer.getReportsList()) {
      List<Observation> problems = new ArrayList<>();
      for (ProblemInfo problem : report.getProblemsList()) {
        problems.add(observe(problem, Source.REPORT, endMillis(report)));
      }
      bySite.getOrDefault(report.getSite(), List.of()).stream()
          .filter(earlier -> report.getMissingNodesList().contains(earlier.problem().subject()))
          .forEach(problems::add);
      bySite.put(report.getSite(), problems);
    }
    return ofOthers(bySite.values().stream().flatMap(List::stream), self);
  }

  /** Returns the problems that ended within any of the reports, without those of {@code self}. */
  public static List<Observation> ended(ReportAnswer answer, String self) {
    List<Observation> problems = new ArrayList<>();
    for (Report report : answer.getReportsList()) {
      for (EndedProblem ended : report.getEndedProblemsList()) {
        problems.add(
            observe(ended.getProblem(), Source.ENDED, endMillis(report) - ended.getAgoMillis()));
      }
    }
    return ofOthers(problems.stream(), self);
  }

  private static long endMillis(Report report) {
    return TimeUnit.MINUTES.toMillis(report.getMinute() + report.getMinutes());
  }

  private static Observation observe(ProblemInfo problem, Source source, long seenMillis) {
    return new Observation(
        Problem.fromMessage(problem),
        source,
        seenMillis,
        problem.hasHeldMillis() ? problem.getHeldMillis() : null);
  }

  private static List<Observation> ofOthers(Stream<Observation> all, String self) {
    return all.filter(
            seen -> !seen.problem().subject().equals(self) && !seen.problem().isSeenByAll())
        .toList();
  }

  /**
   * Returns whether policy proves that a reported problem has ended. A report may be a minute old,
   * and neither the protection of a mesh nor the finish of its upgrade can be undone.
   */
  static boolean isSettled(Problem reported, PolicySnapshot policy) {
    return (reported.is(ProblemKind.POLICY_UNPROTECTED) && policy.isProtected())
        || (reported.is(ProblemKind.UPGRADE_UNFINISHED) && policy.isUpgradeFinished());
  }

  /** Lists each problem once, the most severe first. Of equal ones, the first given is kept. */
  public static List<Problem> merge(
      List<Problem> own, List<Problem> reported, SitePresence presence) {
    Map<Problem.Key, Problem> distinct = new LinkedHashMap<>();
    Stream.concat(own.stream(), reported.stream())
        .filter(problem -> !presence.covers(problem))
        .sorted(ORDER)
        .forEach(problem -> distinct.putIfAbsent(problem.key(), problem));
    return List.copyOf(distinct.values());
  }
}
