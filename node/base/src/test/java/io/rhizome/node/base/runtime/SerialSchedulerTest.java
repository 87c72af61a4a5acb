// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class SerialSchedulerTest {
  private final SteppedTimers timers = new SteppedTimers();
  private final Queue<Runnable> borrowed = new ArrayDeque<>();
  private final SerialScheduler scheduler =
      new SerialScheduler(
          "test",
          timers::now,
          timers,
          new TimerGrid(timers::now, timers, Runnable::run),
          borrowed::add);
  private final List<String> ran = new ArrayList<>();

  @Test
  void runsPeriodicTasksOnTheGridsThreadUntilTheyAreCancelled() {
    var ticks = scheduler.scheduleWithFixedDelay(() -> ran.add("tick"), 1, 1, SECONDS);
    timers.advance(ofMillis(2_500));
    ticks.cancel(false);
    timers.advance(ofSeconds(5));

    assertThat(ran).containsExactly("tick", "tick");
    assertThat(borrowed).isEmpty();
  }

  @Test
  void runsOneTaskAtATimeInTheOrderInWhichTheyFallDue() {
    var unused = scheduler.scheduleWithFixedDelay(() -> ran.add("tick"), 1, 1, SECONDS);
    unused = scheduler.schedule(() -> ran.add("delayed"), 50, MILLISECONDS);
    scheduler.schedule(() -> ran.add("cancelled"), 60, MILLISECONDS).cancel(false);
    scheduler.execute(() -> ran.add("first"));
    timers.advance(ofMillis(1_500));
    assertThat(ran).isEmpty();

    borrowed.remove().run();

    assertThat(ran).containsExactly("first", "delayed", "tick");
    assertThat(borrowed).isEmpty();
  }

  @Test
  void finishesWaitingTasksAfterAShutdownButTakesNoMore() {
    var _ = scheduler.scheduleWithFixedDelay(() -> ran.add("tick"), 1, 1, SECONDS);
    scheduler.execute(() -> ran.add("save"));
    scheduler.shutdown();
    assertThatThrownBy(() -> scheduler.execute(() -> {}))
        .isInstanceOf(RejectedExecutionException.class);
    assertThat(scheduler.isTerminated()).isFalse();

    borrowed.remove().run();
    timers.advance(ofSeconds(5));

    assertThat(ran).containsExactly("save");
    assertThat(scheduler.isTerminated()).isTrue();
  }
}
