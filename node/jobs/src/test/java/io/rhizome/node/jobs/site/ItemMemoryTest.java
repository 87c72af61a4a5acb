// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import static io.rhizome.node.jobs.site.ItemMemory.MAX_KIB;
import static io.rhizome.node.jobs.site.ItemMemory.MAX_NODE_KIB;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ItemMemoryTest {
  private final ItemMemory first = new ItemMemory();

  @Test
  void aFullPoolLeavesRoomForAnother() throws InterruptedException {
    assertThat(first.acquire(MAX_KIB, 0)).isTrue();

    assertThat(first.acquire(1, 0)).isFalse();
    assertThat(first.newPool().acquire(MAX_KIB, 0)).isTrue();
  }

  @Test
  void allPoolsTogetherStayWithinTheBudgetOfTheNode() throws InterruptedException {
    assertThat(first.acquire(MAX_KIB, 0)).isTrue();
    for (int used = MAX_KIB; used < MAX_NODE_KIB; used += MAX_KIB) {
      assertThat(first.newPool().acquire(MAX_KIB, 0)).isTrue();
    }
    ItemMemory last = first.newPool();
    assertThat(last.acquire(1, 0)).isFalse();

    first.release(MAX_KIB);

    assertThat(last.acquire(MAX_KIB, 0)).isTrue();
  }
}
