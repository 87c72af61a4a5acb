// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.ignite.IgniteException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StartFailureTest {
  @ParameterizedTest
  @CsvSource({
    "Failed to read checkpoint record from WAL, UNREADABLE",
    "BaselineTopology of joining node is not compatible, DIVERGED",
    "checkpoint failed: No space left on device, OTHER",
    "Address already in use, OTHER"
  })
  void classifiesByTheMessagesOfTheCauses(String message, StartFailure kind) {
    assertThat(StartFailure.of(new IgniteException("start", new IllegalStateException(message))))
        .isEqualTo(kind);
  }

  @Test
  void reportsAVersionMismatchWithItsRemedy() {
    IgniteException refused =
        new IgniteException(
            "Local node and remote node have different version numbers (node will not join, Ignite"
                + " does not support rolling updates, so versions must be exactly the same)");
    assertThat(StartFailure.reason(refused)).contains("when all are upgraded");
  }

  @Test
  void eachCauseOfAClosedStoreHasItsOwnRemedy() {
    assertThat(StartFailure.remedy("the job store did not start: Address already in use"))
        .contains("jobs.port", "has the port");
    assertThat(StartFailure.remedy("the job store cannot be written: No space left on device"))
        .contains("free space");
    assertThat(StartFailure.remedy("the job store cannot be written: Read-only file system"))
        .contains("writable");
    assertThat(StartFailure.remedy("the job store waits for more of its nodes: 1 of 3 are here"))
        .contains("majority");
    assertThat(StartFailure.remedy("the job store failed: odd")).contains("log");
  }
}
