// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

@SuppressWarnings("ThreadPriorityCheck") // The priority is the subject.
class OnDemandPoolTest {
  private final Queue<Runnable> starts = new ConcurrentLinkedQueue<>();
  private final OnDemandPool pool =
      new OnDemandPool(1, 60, new ArrayBlockingQueue<>(1), Thread::new, starts::add);
  private final CompletableFuture<Integer> priority = new CompletableFuture<>();

  @AfterEach
  void stop() {
    pool.shutdownNow();
  }

  @Test
  void aThreadThatAJobNeedsHasNormalPriority() {
    executeAtLowPriority();
    starts.remove().run();

    assertThat(priority.join()).isEqualTo(Thread.NORM_PRIORITY);
  }

  @Test
  void anyOtherCallerStartsAThreadItself() {
    pool.execute(this::notePriority);

    assertThat(priority.join()).isEqualTo(Thread.NORM_PRIORITY);
    assertThat(starts).isEmpty();
  }

  @Test
  void rejectsAJobsTaskIfTheQueueIsFullOrThePoolHasStopped() {
    executeAtLowPriority();
    assertThatThrownBy(this::executeAtLowPriority)
        .hasCauseInstanceOf(RejectedExecutionException.class);

    pool.shutdownNow();
    assertThatThrownBy(this::executeAtLowPriority)
        .hasCauseInstanceOf(RejectedExecutionException.class);
  }

  @Test
  void terminatesIfItsQueueIsDrainedBeforeAThreadHasStarted() {
    executeAtLowPriority();
    pool.shutdown();
    pool.getQueue().clear();
    starts.remove().run();

    assertThat(pool.isTerminated()).isTrue();
  }

  private void notePriority() {
    priority.complete(Thread.currentThread().getPriority());
  }

  private void executeAtLowPriority() {
    CompletableFuture.runAsync(
            () -> pool.execute(this::notePriority),
            call -> {
              Thread job = new Thread(call);
              job.setPriority(Thread.MIN_PRIORITY);
              job.start();
            })
        .join();
  }
}
