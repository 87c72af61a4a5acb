// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.cores;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OtherProgramsTest {
  private long usedNanos;

  @ParameterizedTest
  @CsvSource({
    "2, 0.2, 2, true",
    "2, 1, 2, false",
    "8, 2, 8, true",
    "8, 4, 8, false",
    "64, 50, 4, true"
  })
  void threadsNeedMoreThanHalfOfTheirCores(int cores, double busy, int threads, boolean room) {
    OtherPrograms others =
        new OtherPrograms(() -> Optional.of(new OtherPrograms.Usage(cores, usedNanos)));
    assertThat(others.leaveRoomFor(0, threads)).isTrue();

    usedNanos = (long) (busy * OtherPrograms.SAMPLE_NANOS);
    assertThat(others.leaveRoomFor(OtherPrograms.SAMPLE_NANOS, threads)).isEqualTo(room);

    usedNanos += cores * OtherPrograms.STALE_NANOS;
    assertThat(others.leaveRoomFor(2 * OtherPrograms.STALE_NANOS, threads))
        .as("after a pause")
        .isTrue();
  }
}
