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
    assertThat(
            StoreFault.of(
                    "the job store did not start",
                    new IllegalStateException("Address already in use"))
                .remedy())
        .contains("jobs.port", "has the port");
    assertThat(StoreFault.unwritable("No space left on device").remedy()).contains("free space");
    assertThat(StoreFault.unwritable("Read-only file system").remedy()).contains("writable");
    assertThat(StoreFault.tooFewNodes(1, 3).remedy()).contains("majority");
    assertThat(StoreFault.of("the job store failed", new IllegalStateException("odd")).remedy())
        .contains("log");
  }
}
