// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.policy.PolicyStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class NodeChecksTest {
  private static final long GIB = 1L << 30;
  private static final long MINUTE = Duration.ofMinutes(1).toNanos();

  private static Optional<Problem> policy(long ageNanos, long expectedNanos, long uptimeNanos) {
    return NodeChecks.policy(
        new PolicyStatus(
            PolicyStatus.Role.FOLLOWER, List.of(), Optional.empty(), 0, 7, ageNanos, expectedNanos),
        uptimeNanos);
  }

  @Test
  void aDiskIsFullIfLittleIsFreeBothInBytesAndAsAShare() {
    assertThat(NodeChecks.disk(50 * GIB, 1000 * GIB, Optional.empty())).isEmpty();
    assertThat(NodeChecks.disk(2 * GIB, 8 * GIB, Optional.empty())).isEmpty();
    assertThat(NodeChecks.disk(0, 0, Optional.empty())).isEmpty();
    assertThat(
            NodeChecks.disk(
                    50 * GIB, 100 * GIB, Optional.of(new IOException("Read-only file system")))
                .orElseThrow()
                .text())
        .contains("Read-only file system", "make the disk writable");
    assertThat(NodeChecks.disk(4 * GIB, 100 * GIB, Optional.empty()).map(Problem::severity))
        .contains(Severity.WARNING);
    assertThat(NodeChecks.disk(90 << 20, 200 << 20, Optional.empty()).map(Problem::severity))
        .contains(Severity.CRITICAL);
  }

  @Test
  void advisesNoDeletionOnAFullDiskThatIsReadOnly() {
    Optional<IOException> failure = Optional.of(new IOException("epoch: Read-only file system"));

    assertThat(NodeChecks.disk(0, GIB, failure).orElseThrow().text())
        .contains("make the disk writable")
        .doesNotContain("delete");
  }

  @Test
  void policyIsOldTwoMinutesAfterItsConfirmationWasDue() {
    assertThat(policy(2 * MINUTE, MINUTE / 2, 9 * MINUTE)).isEmpty();
    assertThat(policy(Long.MAX_VALUE, 0, MINUTE)).isEmpty();
    assertThat(policy(Long.MAX_VALUE, 0, 3 * MINUTE).orElseThrow().summary())
        .contains("version 7", "3 minutes");
  }
}
