// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class LimitedExecutorTest {
  private final Queue<Runnable> borrowed = new ArrayDeque<>();
  private final LimitedExecutor executor = new LimitedExecutor("pool", 2, 3, borrowed::add);
  private final List<Object> done = new ArrayList<>();

  @Test
  void borrowsThreadsUpToItsLimitAndRejectsTasksBeyondItsQueue() {
    List.of(1, 2, 3).forEach(task -> executor.execute(() -> done.add(task)));

    assertThat(borrowed).hasSize(2);
    assertThatThrownBy(() -> executor.execute(() -> {}))
        .isInstanceOf(RejectedExecutionException.class)
        .hasMessage("pool has 3 waiting tasks already");
    borrowed.remove().run();
    assertThat(done).containsExactly(1, 2, 3);
  }

  @Test
  void returnsItsThreadsWhenNoTaskIsLeft() {
    for (int i = 0; i < 3; i++) {
      executor.execute(() -> done.add("task"));
      borrowed.remove().run();
    }

    assertThat(done).hasSize(3);
  }

  @Test
  void usesTheCallingThreadOnlyWithinItsLimit() {
    executor.executeHere(() -> done.add("here"));
    executor.execute(() -> {});
    executor.execute(() -> {});
    executor.executeHere(() -> done.add("queued"));

    assertThat(done).containsExactly("here");
  }

  @Test
  void dropsACallbackAfterItsClosingButRejectsOneBeyondItsQueue() {
    List.of(1, 2, 3).forEach(task -> executor.executeUnlessClosed(() -> done.add(task)));
    assertThatThrownBy(() -> executor.executeUnlessClosed(() -> {}))
        .isInstanceOf(RejectedExecutionException.class);

    executor.close();
    executor.executeUnlessClosed(() -> done.add("late"));
    borrowed.forEach(Runnable::run);

    assertThat(done).isEmpty();
  }

  @Test
  void closingInterruptsTheRunningTaskAloneAndDropsTheOthers() {
    executor.execute(() -> {
      executor.close();
      done.add(Thread.currentThread().isInterrupted());
    });
    executor.execute(() -> done.add("dropped"));

    borrowed.forEach(Runnable::run);

    assertThat(done).containsExactly(true);
    assertThat(Thread.interrupted()).isFalse();
    assertThatThrownBy(() -> executor.execute(() -> {})).hasMessage("pool has stopped");
  }
}
