// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import static io.rhizome.scheduler.Views.MILLI;
import static io.rhizome.scheduler.Views.node;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.routers.PowerOfTwoChoices;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ExplanationTest {
  @Test
  void saysThatAnIdleNodeHasAnotherVersion() {
    ClusterView view = new Views().holder(1, MILLI, 9 * MILLI, 2).holder(2, MILLI, 0, 1).from(0);

    Explanation why =
        Explanation.of(
            Request.entering(Views.MODEL, 0, 100), view, new PowerOfTwoChoices(), new Random(1));

    assertThat(why.holders())
        .extracting(holder -> holder.node().id())
        .containsExactly(node(1), node(2));
    assertThat(why.holders().get(1).verdict()).isEqualTo("has version 1, not 2");
    assertThat(why.changes())
        .extracting(Explanation.Change::condition)
        .containsExactly("if it were not excluded: has version 1, not 2");
  }
}
