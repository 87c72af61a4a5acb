// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class BackgroundTaskTest {
  private final Queue<Runnable> waiting = new ArrayDeque<>();
  private int runs;

  @Test
  void isQueuedAtMostOnceAtATime() {
    BackgroundTask task = new BackgroundTask(waiting::add, () -> runs++);

    task.start();
    task.start();
    assertThat(waiting).hasSize(1);
    waiting.remove().run();
    task.start();
    waiting.remove().run();

    assertThat(runs).isEqualTo(2);
  }

  @Test
  void startsAgainAfterARunFailed() {
    BackgroundTask task =
        new BackgroundTask(
            waiting::add,
            () -> {
              throw new IllegalStateException("broken");
            });

    task.start();
    assertThatThrownBy(waiting.remove()::run).hasMessage("broken");
    task.start();

    assertThat(waiting).hasSize(1);
  }
}
