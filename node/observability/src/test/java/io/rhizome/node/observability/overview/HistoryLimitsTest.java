// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.observability.reports.history.History;
import org.junit.jupiter.api.Test;

final class HistoryLimitsTest {
  @Test
  void aHistoryBelowFourFifthsHasNoProblem() {
    assertThat(HistoryLimits.problems(new History.Size(200L << 20, 79_999, 39_999))).isEmpty();
  }

  @Test
  void eachBoundIsAProblemOfItsNodeThatReportsCarry() {
    assertThat(HistoryLimits.problems(new History.Size(256L << 20, 80_000, 40_000)))
        .map(problem -> problem.reportedBy("node-1", "hq"))
        .allMatch(problem -> problem.site().equals("hq") && problem.severity() == Severity.INFO)
        .noneMatch(Problem::isSeenByAll)
        .map(Problem::subject)
        .containsExactly("node-1 history", "node-1 events", "node-1 hourly events");
  }
}
