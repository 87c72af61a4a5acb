// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.routers;

import static io.rhizome.scheduler.Views.node;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PerHolderStateTest {
  @Test
  void keepsStatePerModelAndHolder() {
    PerHolderState<Integer> learnt = new PerHolderState<>(0);

    learnt.update("a", node(1), known -> known + 1);
    learnt.update("a", node(1), known -> known + 1);
    learnt.update("b", node(1), known -> known + 5);

    assertThat(learnt.of("a", node(1))).isEqualTo(2);
    assertThat(learnt.of("b", node(1))).isEqualTo(5);
    assertThat(learnt.of("a", node(2))).isZero();
  }

  @Test
  void evictsTheLeastRecentlyUpdatedEntry() {
    PerHolderState<Integer> learnt = new PerHolderState<>(0);
    learnt.update("first", node(1), known -> 1);
    learnt.update("second", node(1), known -> 1);
    learnt.update("first", node(1), known -> 2);

    for (int i = 0; i < PerHolderState.MAX_HOLDERS - 1; i++) {
      learnt.update("m" + i / 1_000, node(i % 1_000), known -> 1);
    }

    assertThat(learnt.of("second", node(1))).isZero();
    assertThat(learnt.of("first", node(1))).isEqualTo(2);
  }
}
