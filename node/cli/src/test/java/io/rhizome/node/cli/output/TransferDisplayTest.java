// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;

class TransferDisplayTest {
  private static final long MB = 1_000_000;

  private final StringWriter err = new StringWriter();
  private long seconds;

  private TransferDisplay display(boolean terminal, String prefix) {
    PrintWriter writer = new PrintWriter(err);
    return new TransferDisplay(
        writer, new ProgressBar(writer, terminal), prefix, () -> seconds * 1_000_000_000L);
  }

  @Test
  void printsALineEveryThreeSecondsAndLeavesLocalBytesOutOfTheRate() {
    TransferDisplay display = display(false, "node-2: ");
    display.show(0, 40 * MB, 0, "");
    for (seconds = 1; seconds <= 7; seconds++) {
      display.show((10 + 2 * seconds) * MB, 40 * MB, 2 * seconds * MB, ", from 2 peers");
    }

    assertThat(err.toString().lines())
        .containsExactly(
            "node-2: 40% of 40.0 MB, 2.0 MB/s, 12 s left, from 2 peers",
            "node-2: 55% of 40.0 MB, 2.0 MB/s, 9 s left, from 2 peers");
  }

  @Test
  void theRateFollowsALinkThatSlowsDown() {
    TransferDisplay display = display(true, "");
    display.sent(0, 4_000 * MB);
    for (seconds = 1; seconds <= 20; seconds++) {
      display.sent(1_000 * MB + seconds * MB / 2, 4_000 * MB);
    }

    assertThat(err.toString().strip()).endsWith("] 25% of 4.0 GB, 500.0 kB/s, 100 min left");
  }
}
