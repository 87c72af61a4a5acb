// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.hotpath;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import org.junit.jupiter.api.Test;

final class AllocatedBytesTest {
  private static String thread(int number, String allocated) {
    return "\"io-1\" #%d daemon prio=5 os_prio=0 cpu=1.20ms elapsed=9.10s allocated=%s defined_classes=3%n"
        .formatted(number, allocated);
  }

  @Test
  void addsUpWhatTheRunningThreadsHaveAllocatedSinceAnEarlierReading() throws IOException {
    AllocatedBytes before = AllocatedBytes.parse(thread(1, "2048K") + thread(2, "500M"));
    AllocatedBytes after = AllocatedBytes.parse(thread(1, "102M") + thread(3, "40B"));

    assertThat(after.since(before)).isEqualTo((100 << 20) + 40);
  }

  @Test
  void refusesADumpWithoutAllocations() {
    assertThatIOException().isThrownBy(() -> AllocatedBytes.parse("\"main\" #1 prio=5 runnable"));
  }
}
