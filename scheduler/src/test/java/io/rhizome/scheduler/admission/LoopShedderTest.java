// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import static io.rhizome.scheduler.Priority.BATCH;
import static io.rhizome.scheduler.Priority.INTERACTIVE;
import static io.rhizome.scheduler.Priority.STANDARD;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.Priority;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LoopShedderTest {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1_000 * MILLI;

  /** A loop that serves 1,000 requests a second, or rejects 10,000. */
  private static final long SERVE_NANOS = MILLI;

  private static final long REJECT_NANOS = MILLI / 10;

  private final LoopShedder shedder = new LoopShedder();
  private long now = -5 * SECOND;
  private long lastTurnNanos = LoopShedder.BEAT_NANOS;
  private int served;
  private int rejected;

  /** Offers requests that have waited, and returns the number that the loop takes. */
  private int offer(int count, Priority priority, String tenant) {
    int taken = 0;
    for (int i = 0; i < count; i++) {
      taken += shedder.admit(priority, tenant, true) ? 1 : 0;
    }
    served += taken;
    rejected += count - taken;
    return taken;
  }

  private void endTurn(long delayNanos) {
    lastTurnNanos = LoopShedder.BEAT_NANOS + delayNanos;
    now += lastTurnNanos;
    shedder.onBeat(now, delayNanos);
  }

  /** Runs the loop, whose turns each handle what arrived during the last one. */
  private void run(double load, long nanos) {
    for (long end = now + nanos; now < end; ) {
      int arrived = (int) (load * (double) lastTurnNanos / SERVE_NANOS);
      int taken = offer(arrived, STANDARD, "");
      long busyNanos = taken * SERVE_NANOS + (arrived - taken) * REJECT_NANOS;
      endTurn(Math.max(0, busyNanos - LoopShedder.BEAT_NANOS));
    }
  }

  private void congest(long delayNanos, int requests, Priority priority) {
    for (long end = now + 2 * SECOND; now < end; ) {
      offer(requests, priority, "");
      endTurn(delayNanos);
    }
  }

  @Test
  void keepsTheLoopBusyAndItsDelayNearTheTargetAtThreeTimesTheCapacity() {
    run(3, 10 * SECOND);
    served = 0;

    run(3, 10 * SECOND);

    assertThat(shedder.delayNanos()).isBetween(50 * MILLI, 150 * MILLI);
    assertThat(served).as("rejections take the rest of the time").isGreaterThan(7_500);
  }

  @Test
  void stopsRejectingAsSoonAsTheSpikeHasPassed() {
    run(3, 10 * SECOND);
    run(0.8, SECOND / 2);
    rejected = 0;

    run(0.8, 5 * SECOND);
    offer(5_000, STANDARD, "");

    assertThat(rejected).isZero();
    assertThat(shedder.delayNanos()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"100, 1, 0", "400, 40, 380"})
  void regularBurstsDoNotKeepItSheddingAfterASpike(int burst, int quietTurns, int delayMillis) {
    run(3, 10 * SECOND);

    for (int round = 0; round < 20; round++) {
      rejected = 0;
      for (int turn = 0; turn < quietTurns; turn++) {
        offer(1, STANDARD, "");
        endTurn(0);
      }
      offer(burst, STANDARD, "");
      endTurn(delayMillis * MILLI);
    }

    assertThat(rejected).isZero();
  }

  @Test
  void aBurstShedsNothing() {
    offer(5_000, STANDARD, "");
    endTurn(5 * SECOND);

    run(0.5, 20 * SECOND);

    assertThat(rejected).isZero();
  }

  @Test
  void aPauseShedsNothingThoughItsQueueDrainsSlowly() {
    run(0.9, SECOND);
    offer(100, STANDARD, "");
    endTurn(2 * SECOND);

    run(0.9, 30 * SECOND);

    assertThat(rejected).isZero();
  }

  @Test
  void aStarvedMachineWithFewRequestsShedsNothing() {
    for (int turn = 1; turn <= 100; turn++) {
      offer(LoopShedder.MIN_BACKLOG, BATCH, "");
      endTurn(turn * SECOND);
    }

    assertThat(rejected).isZero();
  }

  @Test
  void aNeighbourThatStallsEveryOtherTurnShedsNothing() {
    for (int turn = 0; turn < 100; turn++) {
      offer(500, BATCH, "");
      endTurn(turn % 2 == 0 ? 2 * SECOND : 0);
    }

    assertThat(rejected).isZero();
  }

  @Test
  void takesAsManyRequestsAsWouldHaveMetTheTarget() {
    while (rejected == 0) {
      int taken = offer(600, STANDARD, "");
      assertThat(taken).isIn(600, 300);
      endTurn(220 * MILLI);
    }
  }

  @Test
  void shedsBatchRequestsAtADelayThatOthersAccept() {
    congest(60 * MILLI, 500, BATCH);

    assertThat(List.of(offer(500, BATCH, ""), offer(500, STANDARD, ""))).containsExactly(64, 500);
  }

  @Test
  void aClassGetsOnlyItsMinimumWhileAHigherOneIsRejected() {
    congest(150 * MILLI, 500, STANDARD);

    assertThat(offer(500, BATCH, "")).isEqualTo(LoopShedder.MIN_OF_TENANT);
    assertThat(offer(500, INTERACTIVE, "")).isEqualTo(500);
  }

  @Test
  void aFloodDoesNotLockOtherTenantsOut() {
    congest(150 * MILLI, 500, STANDARD);
    offer(500, STANDARD, "");

    assertThat(offer(LoopShedder.MIN_OF_TENANT, STANDARD, "quiet"))
        .isEqualTo(LoopShedder.MIN_OF_TENANT);
  }
}
