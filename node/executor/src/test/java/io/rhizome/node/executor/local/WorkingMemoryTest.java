// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Patience;
import io.rhizome.node.executor.StopSignal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class WorkingMemoryTest {
  private static final long LARGE = WorkingMemory.LARGE_BYTES;

  private final BlockingQueue<Integer> waiting = new LinkedBlockingQueue<>();
  private final WorkingMemory memory =
      new WorkingMemory(() -> LARGE, () -> 2 * LARGE, waiting::add);

  private String run(long bytes, WorkingMemory.Call<String> call) {
    try {
      return memory.run(bytes, StopSignal.never(), call);
    } catch (InferenceException e) {
      return e.code().name();
    }
  }

  @Test
  void aCallThatCanNeverFitGetsAFinalError() {
    assertThat(run(2 * LARGE, () -> "ran")).isEqualTo("OUT_OF_MEMORY");
    assertThat(run(2 * LARGE + 1, () -> "ran")).isEqualTo("INVALID_ARGUMENT");
  }

  @Test
  void waitingCallsAreReportedBoundedAndRunInOrder() throws Exception {
    CompletableFuture<String> gate = new CompletableFuture<>();
    List<Integer> order = new CopyOnWriteArrayList<>();
    List<Thread> threads = new ArrayList<>();
    for (int i = 0; i <= WorkingMemory.MAX_WAITING; i++) {
      int number = i;
      Thread thread =
          new Thread(
              () ->
                  run(
                      LARGE,
                      () -> {
                        order.add(number);
                        return gate.join();
                      }));
      thread.start();
      threads.add(thread);
      assertThat(waiting.poll(Patience.LIMIT_SECONDS, TimeUnit.SECONDS)).isEqualTo(i);
    }

    assertThat(run(LARGE, () -> "ran")).isEqualTo("OVERLOADED");
    gate.complete("ran");
    for (Thread thread : threads) {
      thread.join();
    }

    assertThat(order).hasSameSizeAs(threads).isSorted();
    assertThat(waiting).last().isEqualTo(0);
  }
}
