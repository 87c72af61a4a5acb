// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.rhizome.node.base.problem.GrowthLimit;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.observability.reports.history.History;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks the size of a node's history. A full one stops no work, so its problems only inform. */
final class HistoryLimits {
  private static final String REMEDY =
      "; to keep more, divide the sites among more regions, and add well-connected nodes";
  private static final String SHORTER = "a full history reaches back less than a week" + REMEDY;
  private static final GrowthLimit BYTES =
      new GrowthLimit(ProblemKind.NODE_LIMIT_NEAR, "bytes of history", History.MAX_BYTES, SHORTER);
  private static final GrowthLimit EVENTS =
      new GrowthLimit(
          ProblemKind.NODE_LIMIT_NEAR, "events of history", History.MAX_EVENTS, SHORTER);
  private static final GrowthLimit EVENTS_OF_HOUR =
      new GrowthLimit(
          ProblemKind.NODE_LIMIT_NEAR,
          "events of this hour",
          History.MAX_EVENTS_PER_HOUR,
          "further events are not recorded" + REMEDY);

  private HistoryLimits() {}

  static List<Problem> problems(History.Size size) {
    return Stream.of(
            BYTES.checkOwn("history", size.bytes()),
            EVENTS.checkOwn("events", size.events()),
            EVENTS_OF_HOUR.checkOwn("hourly events", size.eventsOfHour()))
        .flatMap(Optional::stream)
        .map(problem -> problem.withSeverity(Severity.INFO))
        .toList();
  }
}
