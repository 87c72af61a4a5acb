// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.problem;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ProblemTest {
  @Test
  void aRemedyNamesTheNodeThatReportsIt() {
    Problem paused =
        ProblemKind.NODE_PAUSED.ofThisNode(
            "paused", "run `rhizome node resume --on " + Problem.THIS_NODE + "`");

    assertThat(paused.reportedBy("n1", "rome").remedy())
        .isEqualTo("run `rhizome node resume --on n1`");
  }
}
