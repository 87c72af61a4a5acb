// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.diagnosis;

import io.rhizome.node.problem.Problem;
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
import java.util.stream.Stream;

/** Takes the problems of other nodes out of reports, and merges them with a node's own. */
public final class ReportedProblems {
  /** The most severe first. */
  static final Comparator<Problem> ORDER =
      Comparator.comparing(Problem::severity)
          .reversed()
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
  public static List<Problem> newest(ReportAnswer answer, String self) {
    Map<String, List<ProblemInfo>> bySite = new HashMap<>();
    for (Report report : answer.getReportsList()) {
      List<ProblemInfo> problems = new ArrayList<>(report.getProblemsList());
      bySite.getOrDefault(report.getSite(), List.of()).stream()
          .filter(earlier -> report.getMissingNodesList().contains(earlier.getSubject()))
          .forEach(problems::add);
      bySite.put(report.getSite(), problems);
    }
    return bySite.values().stream()
        .flatMap(List::stream)
        .map(Problem::fromMessage)
        .filter(problem -> !problem.subject().equals(self) && !problem.isSeenByAll())
        .toList();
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
