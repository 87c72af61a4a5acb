// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import static java.util.concurrent.TimeUnit.DAYS;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.runtime.ClockReading;
import org.junit.jupiter.api.Test;

class ConfirmationAgeTest {
  private final ConfirmationAge age = new ConfirmationAge();

  /** Returns the age of a confirmation from day 100. */
  private long nanosAt(int runningDays, int clockDay) {
    return age.nanos(
        DAYS.toMillis(100), new ClockReading(DAYS.toNanos(runningDays), DAYS.toMillis(clockDay)));
  }

  @Test
  void aClockThatJumpsAheadCountsUntilItIsSetRight() {
    assertThat(nanosAt(0, 101)).isEqualTo(DAYS.toNanos(1));
    assertThat(nanosAt(1, 900)).isEqualTo(DAYS.toNanos(800));
    assertThat(nanosAt(2, 103)).isEqualTo(DAYS.toNanos(3));
  }

  @Test
  void aClockThatIsSetBackStopsNoAgeingEvenAfterAStartIn1970() {
    assertThat(nanosAt(0, 0)).isEqualTo(Long.MAX_VALUE);
    assertThat(nanosAt(0, 110)).isEqualTo(DAYS.toNanos(10));
    assertThat(nanosAt(30, 101)).isEqualTo(DAYS.toNanos(40));
  }

  @Test
  void theNextBundleEndsTheEffectOfAStartInTheFuture() {
    assertThat(nanosAt(0, 900)).isEqualTo(DAYS.toNanos(800));
    age.reset();
    assertThat(nanosAt(1, 101)).isEqualTo(DAYS.toNanos(1));
  }
}
