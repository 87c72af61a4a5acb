// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.spread;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.NoSuchElementException;
import org.junit.jupiter.api.Test;

final class LongQueueTest {
  private final LongQueue queue = new LongQueue();

  @Test
  void keepsTheOrderWhileItWrapsAndGrows() {
    for (long i = 0; i < 200; i++) {
      queue.addLast(2 * i);
      queue.addLast(2 * i + 1);
      assertThat(queue.removeFirst()).isEqualTo(i);
    }
    assertThat(queue.size()).isEqualTo(200);
  }

  @Test
  void emptyQueueRejectsRemoval() {
    assertThatThrownBy(queue::removeFirst).isInstanceOf(NoSuchElementException.class);
  }
}
