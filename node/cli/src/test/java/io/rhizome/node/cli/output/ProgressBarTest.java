// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Test;

class ProgressBarTest {
  private final StringWriter err = new StringWriter();

  @Test
  void redrawsOneLineAndEndsItOnCompletion() {
    ProgressBar bar = new ProgressBar(new PrintWriter(err), true);
    bar.show(2048, 8192, " from 3 peers");
    bar.show(8192, 8192, "");

    assertThat(err.toString())
        .startsWith("\r[" + "#".repeat(5) + " ".repeat(15) + "] 2 of 8 KiB from 3 peers")
        .contains("\r[" + "#".repeat(20) + "] 8 of 8 KiB")
        .endsWith(System.lineSeparator());
  }

  @Test
  void showsProgressInItems() {
    new ProgressBar(new PrintWriter(err), true).showCount(1, 4, ", 1 failed");

    assertThat(err.toString())
        .startsWith("\r[" + "#".repeat(5) + " ".repeat(15) + "] 1 of 4, 1 failed");
  }

  @Test
  void showsNothingWithoutATerminalOrWork() {
    new ProgressBar(new PrintWriter(err), false).show(1, 2, "");
    new ProgressBar(new PrintWriter(err), true).show(0, 0, "");
    assertThat(err.toString()).isEmpty();
  }

  @Test
  void aCommandsWriterKeepsTheCarriageReturnAndEscapesTheText() {
    new ProgressBar(new TerminalWriter(err), true).showCount(1, 4, " from a\rb");

    assertThat(err.toString()).startsWith("\r[#").contains("1 of 4 from a\\rb");
  }
}
