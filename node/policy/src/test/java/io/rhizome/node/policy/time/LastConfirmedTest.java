// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.time;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class LastConfirmedTest {
  private final LastConfirmed confirmed = new LastConfirmed();

  @Test
  void theAgeIsInfiniteUntilTheFirstConfirmation() {
    confirmed.onVersion(7);
    assertThat(confirmed.ageNanos(5)).isEqualTo(Long.MAX_VALUE);

    confirmed.onNewest(7, 100);
    assertThat(confirmed.ageNanos(130)).isEqualTo(30);
  }

  @Test
  void aConfirmationCountsOnlyOnceItsVersionHasArrived() {
    confirmed.onNewest(2, 100);
    confirmed.onNewest(3, 200);
    confirmed.onVersion(1);
    assertThat(confirmed.ageNanos(300)).isEqualTo(Long.MAX_VALUE);

    confirmed.onVersion(2);
    assertThat(confirmed.ageNanos(300)).isEqualTo(200);
  }

  @Test
  void ignoresAnOlderConfirmation() {
    confirmed.onNewest(0, 200);
    confirmed.onNewest(0, 100);
    assertThat(confirmed.ageNanos(300)).isEqualTo(100);
  }

  /** On Linux the monotonic clock stands still while a machine sleeps. */
  @Test
  void timeAsleepCountsAndAClockThatIsSetBackDoesNot() {
    long hour = TimeUnit.HOURS.toNanos(1);
    AtomicLong nanos = new AtomicLong(50);
    AtomicLong millis = new AtomicLong(1_000_000_000_000L);
    ElapsedTime elapsed = new ElapsedTime(nanos::get, millis::get);
    long before = elapsed.getAsLong();

    millis.addAndGet(TimeUnit.HOURS.toMillis(1));
    assertThat(elapsed.getAsLong() - before).isEqualTo(hour);

    millis.addAndGet(-TimeUnit.HOURS.toMillis(3));
    nanos.addAndGet(7);
    assertThat(elapsed.getAsLong() - before).isEqualTo(hour + 7);

    millis.set(Long.MAX_VALUE);
    assertThat(elapsed.getAsLong() - before).isPositive();
  }
}
