// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class TimerGridTest {
  private final SteppedTimers timers = new SteppedTimers();
  private int threadStarts;
  private final TimerGrid grid =
      new TimerGrid(
          timers::now,
          timers,
          task -> {
            threadStarts++;
            task.run();
          });

  /** Returns the milliseconds at which the new task runs. */
  private List<Long> repeat(Duration period) {
    List<Long> runs = new ArrayList<>();
    var _ = new PeriodicTask(grid, period.toNanos(), () -> runs.add(timers.now() / 1_000_000));
    return runs;
  }

  @Test
  void tasksOfWholeSecondsShareOneWakeUpASecond() {
    List<Long> everySecond = repeat(ofSeconds(1));
    timers.advance(ofMillis(300));
    List<Long> everyTwo = repeat(ofSeconds(2));
    timers.advance(ofMillis(400));
    List<Long> everyFive = repeat(ofSeconds(5));

    timers.advance(ofMillis(10_400));

    assertThat(everySecond).hasSize(11);
    assertThat(everyTwo).containsExactly(2_010L, 4_020L, 6_030L, 8_040L, 10_050L);
    assertThat(everyFive).containsExactly(6_030L, 11_055L);
    assertThat(timers.fired).isEqualTo(11);
    assertThat(threadStarts).isEqualTo(11);
  }

  @Test
  void keepsAPeriodThatIsNoWholeSecond() {
    List<Long> runs = repeat(ofMillis(1_400));

    timers.advance(ofSeconds(5));

    assertThat(runs).containsExactly(1_407L, 2_814L, 4_221L);
  }

  @Test
  void aTaskThatBlocksDelaysTheOthersByOneSecond() {
    grid.schedule(() -> timers.advance(ofSeconds(2)), ofSeconds(1).toNanos());
    List<Long> runs = new ArrayList<>();
    grid.schedule(() -> runs.add(timers.now() / 1_000_000), ofSeconds(1).toNanos());

    timers.advance(ofSeconds(4));

    assertThat(runs).containsExactly(2_010L);
  }

  @Test
  void repeatsATaskDespiteFailuresUntilItIsClosedAndThenSleeps() {
    PeriodicTask task =
        new PeriodicTask(
            grid,
            ofSeconds(1).toNanos(),
            () -> {
              throw new IllegalStateException("expected by the test");
            });
    timers.advance(ofMillis(2_500));
    assertThat(threadStarts).isEqualTo(2);

    task.close();
    timers.advance(ofSeconds(60));

    assertThat(timers.fired).isEqualTo(4);
  }
}
