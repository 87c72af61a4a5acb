// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.jobs.JobId;
import java.util.List;
import org.junit.jupiter.api.Test;

class LateJobsTest {
  private static final List<JobId> LATE =
      List.of(JobId.of("lab", new JobId("june")), new JobId("july"));

  @Test
  void allNodesOfASiteReportOneProblemThatNamesTheMostUrgentJob() {
    Problem problem = LateJobs.problem("plant", LATE).orElseThrow().reportedBy("n1", "plant");

    assertThat(problem.key()).isEqualTo(new Problem.Key("job-late", "plant", "plant"));
    assertThat(problem.summary())
        .isEqualTo("job june and 1 more at site plant will not finish in time");
    assertThat(problem.remedy()).contains("`rhizome job status june`");
  }

  @Test
  void aNodeWithoutASiteIsTheSubjectItself() {
    assertThat(LateJobs.problem("", LATE).orElseThrow().reportedBy("n1", "").subject())
        .isEqualTo("n1");
  }

  @Test
  void reportsNothingWithoutALateJob() {
    assertThat(LateJobs.problem("plant", List.of())).isEmpty();
  }
}
