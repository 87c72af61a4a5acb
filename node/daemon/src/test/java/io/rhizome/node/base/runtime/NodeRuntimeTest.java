// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class NodeRuntimeTest {
  private static final Duration SOON = Duration.ofMillis(1);

  private final NodeRuntime runtime = NodeRuntime.system();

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
