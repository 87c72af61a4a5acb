// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.origins.SignedMesh;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReportedProblemsTest {
  @TempDir Path dir;

  private static List<ProblemKind> settledIn(SignedMesh mesh) {
    PolicySnapshot policy = mesh.store.snapshot();
    return Stream.of(ProblemKind.values())
        .filter(kind -> ReportedProblems.isSettled(kind.of("mesh", "", "it is so", "act"), policy))
        .toList();
  }

  @Test
  void anUnprotectedMeshKeepsAllReportedProblems() throws IOException {
    assertThat(settledIn(new SignedMesh(dir, false))).isEmpty();
  }

  @Test
  void protectionEndsItsProblemBeforeTheNextReport() throws IOException {
    assertThat(settledIn(SignedMesh.ofLastRelease(dir)))
        .containsExactly(ProblemKind.POLICY_UNPROTECTED);
  }

  @Test
  void aFinishedUpgradeEndsItsNoticeBeforeTheNextReport() throws IOException {
    assertThat(settledIn(new SignedMesh(dir, true)))
        .containsExactlyInAnyOrder(ProblemKind.POLICY_UNPROTECTED, ProblemKind.UPGRADE_UNFINISHED);
  }
}
