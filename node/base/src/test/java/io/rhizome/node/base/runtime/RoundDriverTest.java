// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.Patience;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RoundDriverTest {
  private final AtomicInteger roundsLeft = new AtomicInteger();
  private final BlockingQueue<Boolean> changes = new LinkedBlockingQueue<>();
  private final RoundDriver driver = NodeRuntime.system().rounds("test", new FailingRounds());

  private final SteppedTimers timers = new SteppedTimers();
  private final List<Long> millis = new ArrayList<>();
  private Runnable duringRound = () -> {};

  @AfterEach
  void close() {
    driver.close();
  }

  @Test
  void staysIdleWithoutWork() {
    assertThat(driver.wake()).isFalse();
    assertThat(driver.isRunning()).isFalse();
  }

  @Test
  void runsRoundsDespiteFailuresUntilTheWorkEndsAndAgainWhenWoken() throws InterruptedException {
    for (int series = 0; series < 2; series++) {
      roundsLeft.set(2);

      assertThat(driver.wake()).isTrue();

      assertThat(changes.poll(Patience.LIMIT_SECONDS, SECONDS)).isTrue();
      assertThat(changes.poll(Patience.LIMIT_SECONDS, SECONDS)).isFalse();
      assertThat(roundsLeft).hasValue(0);
    }
  }

  @Test
  void answersCallsOnASharedThread() throws Exception {
    assertThat(
            driver
                .submit(() -> Thread.currentThread().getName())
                .get(Patience.LIMIT_SECONDS, SECONDS))
        .startsWith("rhizome-shared");
  }

  @Test
  void hastensOneRoundForABurstOfEventsAndThenKeepsItsInterval() {
    RoundDriver stepped = everyFiveSeconds(false);
    stepped.wake();
    timers.advance(Duration.ofSeconds(2));

    stepped.hasten();
    stepped.hasten();
    timers.advance(Duration.ofSeconds(6));

    assertThat(millis).containsExactly(0L, 2_135L, 7_035L);
  }

  @Test
  void sleepsForTenIntervals() {
    everyFiveSeconds(true).wake();

    timers.advance(Duration.ofSeconds(101));

    assertThat(millis).containsExactly(0L, 50_250L, 100_500L);
  }

  @Test
  void runsAfterAnEventWhenItWouldHaveWithoutSleep() {
    RoundDriver stepped = everyFiveSeconds(true);
    stepped.wake();
    timers.advance(Duration.ofSeconds(13));

    for (int second = 0; second < 5; second++) {
      stepped.onEvent();
      timers.advance(Duration.ofSeconds(1));
    }
    timers.advance(Duration.ofSeconds(40));

    assertThat(millis).containsExactly(0L, 15_075L, 20_100L);
  }

  @Test
  void staysAwakeAfterAnEventDuringARound() {
    RoundDriver stepped = everyFiveSeconds(true);
    duringRound = stepped::onEvent;
    stepped.wake();

    timers.advance(Duration.ofSeconds(6));

    assertThat(millis).containsExactly(0L, 5_025L);
  }

  private RoundDriver everyFiveSeconds(boolean canSleep) {
    RoundDriver.Rounds rounds =
        new RoundDriver.Rounds() {
          @Override
          public boolean hasWork() {
            return true;
          }

          @Override
          public void runRound() {
            millis.add(timers.now() / 1_000_000);
            duringRound.run();
          }

          @Override
          public long intervalNanos() {
            return SECONDS.toNanos(5);
          }

          @Override
          public boolean canSleep() {
            return canSleep;
          }
        };
    return new RoundDriver(
        "test", rounds, new TimerGrid(timers::now, timers, Runnable::run), Runnable::run);
  }

  @Test
  void beginsNoRoundsOnceClosed() {
    roundsLeft.set(1);
    driver.close();

    assertThat(driver.wake()).isFalse();
  }

  private final class FailingRounds implements RoundDriver.Rounds {
    @Override
    public boolean hasWork() {
      return roundsLeft.get() > 0;
    }

    @Override
    public void runRound() {
      roundsLeft.decrementAndGet();
      throw new IllegalStateException("expected by the test");
    }

    @Override
    public long intervalNanos() {
      return 0;
    }

    @Override
    public void onRunning(boolean running) {
      changes.add(running);
    }
  }
}
