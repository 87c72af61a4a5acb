// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class InputMemoryTest {
  private static final int MIB = 1 << 20;

  private final InputMemory memory = new InputMemory(32 * MIB, 20 * MIB);

  @Test
  void oneSourceHoldsHalfOfTheBudgetOrASingleInput() {
    InputMemory.Share share = memory.newShare();
    assertThat(share.tryHold(20 * MIB)).isTrue();
    assertThat(share.tryHold(1)).isFalse();

    share.release(20 * MIB);
    assertThat(share.tryHold(6 * MIB) && share.tryHold(8 * MIB)).isTrue();
    assertThat(share.tryHold(7 * MIB)).isFalse();
  }

  @Test
  void stuckSourcesHoldUpOnlyLargeInputsAndOnlyUntilTheyStop() {
    InputMemory.Share stuck = memory.newShare();
    assertThat(stuck.tryHold(20 * MIB) && memory.newShare().tryHold(20 * MIB)).isTrue();
    assertThat(memory.newShare().tryHold(MIB)).isTrue();
    assertThat(memory.newShare().tryHold(3 * MIB)).isFalse();

    stuck.close();
    stuck.release(20 * MIB);
    assertThat(memory.newShare().tryHold(20 * MIB)).isTrue();
    assertThat(memory.newShare().tryHold(3 * MIB)).isFalse();
  }
}
