// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.rhizome.mesh.v1.HistoryQuery;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.history.History;
import io.rhizome.node.observability.reports.query.HistoryQueries;
import io.rhizome.node.protocol.reports.App;
import io.rhizome.node.protocol.reports.OpenMinute;
import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.v1.EndedProblem;
import io.rhizome.v1.ModelReport;
import io.rhizome.v1.ProblemInfo;
import io.rhizome.v1.Report;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReportBoundsTest {
  private static Report reportOf(ProblemKind kind, String node) {
    return Report.newBuilder()
        .addProblems(kind.of(node, "rome", "bad", "mend").toMessage())
        .build();
  }

  @Test
  void manySlightProblemsDoNotPushASevereOneOutOfASitesReport() {
    ReportSum sum = new ReportSum();
    for (int i = 0; i < 40; i++) {
      sum.add(reportOf(ProblemKind.POWER_UNKNOWN, "node-" + i));
    }
    sum.add(reportOf(ProblemKind.DISK_FULL, "full")).add(reportOf(ProblemKind.NODE_REVOKED, "out"));

    assertThat(sum.toReport("rome").getProblemsList())
        .map(ProblemInfo::getSubject)
        .hasSize(32)
        .startsWith("out", "full", "node-0");
  }

  @Test
  void aSitesReportKeepsTheLongestOccurrenceAndASpanTheLatest() {
    ProblemInfo down = ProblemKind.PIPELINE_DOWN.of("door", "rome", "bad", "mend").toMessage();
    ReportSum site = new ReportSum();
    ReportSum span = new ReportSum();
    for (long heldMillis : List.of(2_000L, 40_000L, 4_000L)) {
      ProblemInfo timed = down.toBuilder().setHeldMillis(heldMillis).build();
      Report report =
          Report.newBuilder()
              .addProblems(timed)
              .addEndedProblems(EndedProblem.newBuilder().setProblem(timed))
              .build();
      site.add(report);
      span.addLater(report);
    }

    assertThat(site.toReport("rome").getProblems(0).getHeldMillis()).isEqualTo(40_000);
    assertThat(span.toReport("rome").getProblems(0).getHeldMillis()).isEqualTo(4_000);
    assertThat(site.toReport("rome").getEndedProblemsList())
        .map(ended -> ended.getProblem().getHeldMillis())
        .containsExactly(40_000L);
  }

  @Test
  void aFailedRequestsModelIsUnknownIfItsNameHasSpecialCharacters() {
    OpenMinute minute = new OpenMinute();
    List.of("library/llama3.2:1b-q4_K_M", "m;ls", "<!channel>", "$HOME", ReportSum.OTHER_MODELS)
        .forEach(name ->
            minute.add(new OpenMinute.Ended(new App("", App.NO_KEY, ""), name, "overloaded", 0)));

    assertThat(minute.peek(peer -> "").getModelsList())
        .map(ModelReport::getModel)
        .containsExactlyInAnyOrder("library/llama3.2:1b-q4_K_M", OpenMinute.UNKNOWN_MODEL);
  }

  @Test
  void aHolderRefusesAPeersQueryBeyondTheBoundsOfAnAnswer(@TempDir Path directory)
      throws IOException {
    try (HistoryDirectory disk = new HistoryDirectory(directory)) {
      HistoryQueries answers =
          new HistoryQueries(
              History.open(disk, History.MAX_BYTES),
              new ReportOwners(List.of(), (site, other) -> false),
              site -> OptionalLong.empty());
      HistoryQuery.Builder query = HistoryQuery.newBuilder().setStepMinutes(1).setToMinute(2_000);
      assertThat(answers.reports(query.build(), Map.of()).getReportsCount()).isEqualTo(2_000);

      for (HistoryQuery bad :
          List.of(
              query.setToMinute(2_001).build(),
              query.setToMinute(Long.MAX_VALUE).setStepMinutes(20_000).build())) {
        assertThatIllegalArgumentException()
            .isThrownBy(() -> answers.reports(bad, Map.of()))
            .withMessageContaining("give wider steps");
      }
    }
  }
}
