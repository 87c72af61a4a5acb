// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.Load;
import org.assertj.core.data.Percentage;
import org.junit.jupiter.api.Test;

class EnginePaceTest {
  private static final long SECOND = 1_000_000_000L;
  private static final Percentage ROUGHLY = Percentage.withPercentage(10);

  private final EnginePace pace = new EnginePace();

  /** Requests that come together, of which each begins after a second and takes four more. */
  private void answer(int together) {
    for (int i = 1; i <= together; i++) {
      pace.onBegin(i, 0, SECOND);
    }
    for (int i = 1; i <= together; i++) {
      pace.onEnd(0, 4 * SECOND);
    }
  }

  @Test
  void assumesThatAnUnmeasuredEngineIsFast() {
    assertThat(pace.load(0, 0, 0)).isEqualTo(new Load(0, 1, 0, 0));
  }

  @Test
  void assumesAConcurrencyOfOneUntilItObservesMore() {
    answer(1);

    assertThat(pace.load(0, 0, 0)).isEqualTo(new Load(0, 1, 0, SECOND));
    assertThat(pace.load(0, 2, 0)).isEqualTo(new Load(2, 1, 8 * SECOND, SECOND));
  }

  @Test
  void learnsAnEnginesConcurrency() {
    answer(16);

    assertThat(pace.load(0, 15, 0)).isEqualTo(new Load(15, 16, 0, SECOND));
    assertThat(pace.load(0, 19, 0)).isEqualTo(new Load(19, 16, SECOND, SECOND));
  }

  @Test
  void lowersAConcurrencyThatFullBatchesNoLongerReach() {
    answer(14);
    for (int i = 1; i <= 8; i++) {
      pace.onBegin(i, 0, SECOND);
    }
    for (int i = 0; i < 128; i++) {
      pace.onEnd(0, 4 * SECOND);
      pace.onBegin(9, 0, SECOND);
    }

    assertThat(pace.load(0, 8, 0)).isEqualTo(new Load(8, 8, SECOND / 2, SECOND));
  }

  @Test
  void keepsItsConcurrencyUnderALightLoad() {
    answer(14);
    for (int i = 0; i < 128; i++) {
      answer(3);
    }

    assertThat(pace.load(0, 0, 0).limit()).isEqualTo(14);
  }

  @Test
  void excludesQueueTimeFromTheServiceTime() {
    answer(2);
    for (int i = 0; i < 50; i++) {
      pace.onBegin(9, 0, 30 * SECOND);
      pace.onEnd(0, 4 * SECOND);
    }

    assertThat(pace.load(0, 0, 0).serviceNanos()).isEqualTo(SECOND);
  }

  @Test
  void adaptsToAChangedServiceTime() {
    answer(1);
    for (int i = 0; i < 100; i++) {
      pace.onBegin(1, 0, 3 * SECOND);
      pace.onEnd(0, SECOND);
    }

    assertThat(pace.load(0, 0, 0).serviceNanos()).isCloseTo(3 * SECOND, ROUGHLY);
  }

  @Test
  void addsThePrefillsAheadToTheQueueAndNotToTheServiceTime() {
    answer(8);
    pace.onBegin(4, 3, 4 * SECOND);
    assertThat(pace.load(0, 4, 3)).isEqualTo(new Load(4, 8, 3 * SECOND, SECOND));
  }

  @Test
  void learnsFromLatenciesWhetherAnswersWithoutStreamingRunTogether() {
    answer(1);
    for (int ahead = 1; ahead < 16; ahead++) {
      pace.onDelayed(ahead, SECOND, false);
    }
    assertThat(pace.load(0, 0, 10).queueNanos()).isZero();

    for (int i = 0; i < 100; i++) {
      pace.onDelayed(9, 10 * SECOND, false);
    }
    assertThat(pace.load(0, 0, 10).queueNanos()).isCloseTo(10 * SECOND, ROUGHLY);
  }

  @Test
  void halvesTheEstimateOfAnEngineThatIsIdleForFiveMinutes() {
    answer(1);
    assertThat(pace.load(304 * SECOND, 0, 0).serviceNanos()).isEqualTo(SECOND / 2);
  }
}
