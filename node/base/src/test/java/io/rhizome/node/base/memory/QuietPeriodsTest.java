// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.memory.QuietPeriods.Step;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class QuietPeriodsTest {
  private static final long SETTLED_MIB = 130;

  private final QuietPeriods quiet = new QuietPeriods();
  private final List<Integer> trims = new ArrayList<>();
  private int active;
  private long ended;
  private long collections;
  private long mib = 170;
  private long freeMib;
  private int threads = 20;

  @Test
  void givesBackOnceAfterTheStartAlthoughIdleWorkCausesCollections() {
    assertThat(pausesIn(100, () -> collections++)).containsExactly(4);
  }

  @Test
  void waitsForThreeQuietSamplesAfterTheLastRequest() {
    settle();
    mib += 50;

    assertThat(pausesIn(100, () -> ended += 11)).isEmpty();
    assertThat(pausesIn(2, () -> {})).isEmpty();
    assertThat(pausesIn(1, () -> ended++)).isEmpty();
    assertThat(pausesIn(20, () -> {})).containsExactly(3);
  }

  @Test
  void givesBackOnceAfterFourMinutesInWhichAMonitorKeepsAsking() {
    settle();
    mib += 50;
    assertThat(pausesIn(100, () -> ended++)).containsExactly(24);
  }

  @Test
  void neverPausesALongStream() {
    active = 1;

    assertThat(pausesIn(100, () -> {})).isEmpty();
    assertThat(trims).isEmpty();
  }

  @Test
  void neverPausesWorkThatIsNoRequest() {
    assertThat(pausesIn(100, () -> collections += 4)).isEmpty();
  }

  @Test
  void ignoresLittleGrowthAndPoolsThatShrink() {
    settle();
    mib += 5;
    threads -= 7;

    assertThat(pausesIn(100, () -> {})).isEmpty();
  }

  @Test
  void givesBackAgainAfterASubsystemHasClosed() {
    threads = 60;
    settle();
    threads = 20;

    assertThat(pausesIn(100, () -> {})).containsExactly(3);
  }

  @Test
  void postponesADueShrinkWhileASubsystemCloses() {
    settle();
    threads = 60;
    mib += 50;
    assertThat(pausesIn(2, () -> {})).isEmpty();
    threads = 20;

    assertThat(pausesIn(100, () -> {})).containsExactly(3);
  }

  @Test
  void measuresGrowthFromTheLowestSample() {
    settle();
    mib = SETTLED_MIB - 40;
    assertThat(pausesIn(1, () -> {})).isEmpty();
    mib = SETTLED_MIB;

    assertThat(pausesIn(100, () -> {})).containsExactly(3);
  }

  @Test
  void trimsEverMoreRarelyAfterAShrink() {
    settle();

    assertThat(pausesIn(100, () -> {})).isEmpty();
    assertThat(trims).containsExactly(1, 2, 4, 8, 16, 32, 64);
  }

  @Test
  void needsNoPauseIfATrimRemovesTheSurplus() {
    settle();
    mib += 30;

    assertThat(quiet.onSample(sample())).isEqualTo(Step.TRIM);
    mib = SETTLED_MIB;
    assertThat(pausesIn(100, () -> {})).isEmpty();
  }

  @Test
  void trimsWithoutAPauseWhileCallsLeaveFreePagesBehind() {
    settle();
    active = 1;
    Runnable calls =
        () -> {
          mib += 12;
          freeMib += 12;
        };

    assertThat(pausesIn(9, calls)).isEmpty();
    assertThat(trims).containsExactly(3, 6, 9);
    assertThat(mib).isEqualTo(SETTLED_MIB);
  }

  @Test
  void trimsOnlyOnceUnderLoadForMemoryThatIsInUse() {
    settle();
    active = 1;
    mib += 500;

    assertThat(pausesIn(100, () -> {})).isEmpty();
    assertThat(trims).containsExactly(1);
  }

  private void settle() {
    assertThat(pausesIn(4, () -> {})).containsExactly(4);
    trims.clear();
  }

  /** Takes samples, each after {@code work}. Returns the numbers of those that led to a pause. */
  private List<Integer> pausesIn(int samples, Runnable work) {
    List<Integer> pauses = new ArrayList<>();
    for (int number = 1; number <= samples; number++) {
      work.run();
      Step step = quiet.onSample(sample());
      if (step == Step.TRIM) {
        trims.add(number);
        mib -= freeMib;
        freeMib = 0;
        quiet.onTrimmed(sample());
      } else if (step == Step.SHRINK) {
        pauses.add(number);
        collections += 2;
        mib = SETTLED_MIB;
        quiet.onShrunk(sample());
      }
    }
    return pauses;
  }

  private QuietPeriods.Sample sample() {
    return new QuietPeriods.Sample(active, ended, collections, mib << 20, threads);
  }
}
