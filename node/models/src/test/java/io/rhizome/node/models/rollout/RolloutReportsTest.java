// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.mesh.v1.RolloutState;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.v1.RolloutInfo;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RolloutReportsTest {
  private static final RolloutInfo RUNNING =
      RolloutInfo.newBuilder()
          .setModel("m")
          .setFromVersion(1)
          .setToVersion(2)
          .setPhase("RUNNING")
          .build();

  private final List<String> events = new ArrayList<>();
  private final RolloutReports reports =
      new RolloutReports(
          (kind, subject, site, text, occurrence) -> events.add(kind + " " + occurrence));

  @Test
  void reportsAWaitingAndARevertedRolloutUntilItsDocumentIsGone() {
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    reports.bindTo(registry);
    reports.update(List.of(RUNNING.toBuilder().setUnapprovedWave(2).build()));
    assertThat(reports.problems()).extracting(Problem::kind).containsExactly("rollout-unapproved");

    reports.update(List.of(RUNNING.toBuilder().setPhase("REVERTED").build()));
    assertThat(reports.problems()).extracting(Problem::kind).containsExactly("rollout-reverted");
    assertThat(registry.scrape())
        .contains("rhizome_rollout_phase{model=\"m\",phase=\"reverted\"} 1")
        .contains("rhizome_rollout_phase{model=\"m\",phase=\"unapproved\"} 0");

    reports.update(List.of());
    assertThat(reports.problems()).isEmpty();
    assertThat(registry.scrape()).doesNotContain("model=");
  }

  @Test
  void aRevertThatAnOperatorAcceptedIsOnlyANote() {
    RolloutInfo.Builder reverted = RUNNING.toBuilder().setPhase("REVERTED");
    reports.update(List.of(reverted.build()));
    assertThat(reports.problems()).extracting(Problem::severity).containsExactly(Severity.WARNING);

    reports.update(List.of(reverted.setEndedByOperator(true).build()));
    assertThat(reports.problems()).extracting(Problem::severity).containsExactly(Severity.INFO);
  }

  @Test
  void recordsEachStepOnceAndNoneThatARevisionInherits() {
    RolloutState started = RolloutState.newBuilder().setRevision(7).setPhase("RUNNING").build();
    RolloutState ended = started.toBuilder().setPhase("COMPLETED").putOutcomes(0, "passed").build();
    reports.recordSteps(RolloutState.getDefaultInstance(), started, RUNNING);
    reports.recordSteps(started, started, RUNNING);
    reports.recordSteps(started, ended, RUNNING);
    reports.recordSteps(ended, ended.toBuilder().setRevision(8).build(), RUNNING);
    assertThat(events)
        .containsExactly("rollout-started 7", "rollout-wave-ended 7/0", "rollout-completed 7");
  }
}
