// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SerialContextTest {
  private final List<String> done = new ArrayList<>();
  private final SerialContext context = new SerialContext(defect -> done.add("defect"));

  @Test
  void runsATaskThatAnotherSubmitsAfterThatOne() {
    context.execute(() -> {
      context.execute(() -> done.add("second"));
      context.drain();
      done.add("first");
    });

    assertThat(done).containsExactly("first", "second");
  }

  @Test
  void runsQueuedTasksBeforeALaterOneAndGoesOnAfterADefect() {
    context.executeLater(() -> {
      throw new IllegalStateException();
    });
    assertThat(done).isEmpty();

    context.execute(() -> done.add("later"));

    assertThat(done).containsExactly("defect", "later");
  }

  @Test
  void runsEachTaskOfManyThreadsOnceAndAlone() throws InterruptedException {
    Runnable submit =
        () -> IntStream.range(0, 50_000).forEach(i -> context.execute(() -> done.add("")));
    List<Thread> threads = List.of(new Thread(submit), new Thread(submit), new Thread(submit));

    threads.forEach(Thread::start);
    for (Thread thread : threads) {
      thread.join();
    }

    assertThat(done.size()).isEqualTo(150_000);
  }
}
