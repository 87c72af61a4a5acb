// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class NodeRuntimeTest {
  private static final Duration SOON = Duration.ofMillis(1);

  private final NodeRuntime runtime = NodeRuntime.system();

  @Test
  void aThreadOfLowPriorityStartsNeitherASharedThreadNorALoop() {
    runtime.completeOnTimeout(new CompletableFuture<>(), "the timer runs", SOON).join();

    try (ShutdownSequence shutdown = new ShutdownSequence();
        EventLoops loops = runtime.eventLoops(1)) {
      assertThat(inheritsFromAJob(runtime.blockingPool(shutdown, "pool"))).isFalse();
      assertThat(inheritsFromAJob(loops.current())).isFalse();
    }
  }

  /**
   * Java cannot read the priority that Linux passes on, but it passes a thread-local on as well.
   */
  @SuppressWarnings({"ThreadPriorityCheck", "ThreadLocalUsage"})
  private static boolean inheritsFromAJob(Executor executor) {
    ThreadLocal<String> origin = new InheritableThreadLocal<>();
    CompletableFuture<Boolean> inherited = new CompletableFuture<>();
    Thread job =
        new Thread(() -> {
          origin.set("job");
          executor.execute(() -> inherited.complete(origin.get() != null));
        });
    job.setPriority(Thread.MIN_PRIORITY);
    job.start();
    return inherited.join();
  }

  @Test
  void failsAFutureThatOutlastsItsLimit() {
    CompletableFuture<String> never = new CompletableFuture<>();

    assertThat(runtime.orTimeout(never, SOON)).isSameAs(never);
    assertThatThrownBy(never::join).hasCauseInstanceOf(TimeoutException.class);
  }

  @Test
  void completesAFutureThatOutlastsItsLimitWithTheFallback() {
    CompletableFuture<String> never = new CompletableFuture<>();

    assertThat(runtime.completeOnTimeout(never, "late", SOON).join()).isEqualTo("late");
  }

  @Test
  void keepsAnAnswerThatComesInTimeEvenIfTheLimitExceedsTheRangeOfNanoseconds() {
    CompletableFuture<String> answer =
        runtime.orTimeout(new CompletableFuture<>(), Duration.ofSeconds(Long.MAX_VALUE));
    answer.complete("in time");

    assertThat(answer).isCompletedWithValue("in time");
  }

  @Test
  void runsDelayedTasksOnAThreadThatDoesNotKeepTheProcessAlive() {
    Thread thread =
        CompletableFuture.supplyAsync(Thread::currentThread, runtime.delayed(SOON)).join();

    assertThat(thread.getName()).startsWith("rhizome-timer");
    assertThat(thread.isDaemon()).isTrue();
  }
}
