// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.admission.AcceptQueue.Turn;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A loop that takes one connection each millisecond. A connection is its time of arrival. */
class AcceptQueueTest {
  private static final long MILLI = 1_000_000L;
  private static final long SLOW_NANOS = 500 * MILLI;

  private final List<Long> servedWaits = new ArrayList<>();
  private final List<Long> rejectedWaits = new ArrayList<>();
  private long nowMillis = -5_000;
  private long patienceMillis = Long.MAX_VALUE;
  private final AcceptQueue<Long> queue =
      new AcceptQueue<>(2_048, 2, since -> nowMillis - since > patienceMillis);

  private void arrive(int count) {
    for (int i = 0; i < count && !queue.isFull(); i++) {
      queue.add(nowMillis, nowMillis * MILLI);
    }
  }

  private void run(double load, int millis) {
    servedWaits.clear();
    rejectedWaits.clear();
    for (int i = 0; i < millis; i++, nowMillis++) {
      arrive((int) (load * (i + 1)) - (int) (load * i));
      Turn<Long> turn = queue.poll(nowMillis * MILLI);
      if (turn != null) {
        (turn.overdue() ? rejectedWaits : servedWaits).add(nowMillis - turn.connection());
        queue.onSetUp(SLOW_NANOS);
      }
    }
  }

  @Test
  void setsUpOnlyAFewConnectionsAtATime() {
    arrive(5);

    assertThat(queue.poll(0)).isNotNull();
    assertThat(queue.poll(0)).isNotNull();
    assertThat(queue.poll(0)).isNull();
    queue.onSetUp(SLOW_NANOS);
    assertThat(queue.poll(0)).isNotNull();
    assertThat(queue.removeAll()).hasSize(2);
  }

  @Test
  void widensItsWindowWhileTheLoopIsPromptAndNarrowsItAtOnce() {
    arrive(1_000);
    List<Integer> windows = new ArrayList<>();

    for (int turn = 0; turn <= 30; turn++) {
      int taken = 0;
      while (queue.poll(0) != null) {
        taken++;
      }
      windows.add(taken);
      for (int i = 0; i < taken; i++) {
        queue.onSetUp(turn < 29 ? MILLI : SLOW_NANOS);
      }
    }

    assertThat(windows).startsWith(2, 2, 3, 4).endsWith(16, 16, 2);
  }

  @Test
  void servesABurstWholeThoughOthersKeepArriving() {
    arrive(2_000);

    run(0.5, 12_000);

    assertThat(rejectedWaits).isEmpty();
    assertThat(servedWaits).hasSize(8_000);
  }

  @Test
  void rejectsNothingWhileFewConnectionsWait() {
    for (int second = 1; second < AcceptQueue.MIN_BACKLOG; second++) {
      nowMillis += 1_000;
      run(2, 1);

      assertThat(servedWaits).hasSize(1);
    }
  }

  @Test
  void servesNewConnectionsAndRejectsOldOnesWhileTheQueueGrows() {
    patienceMillis = 2_000;
    run(1.5, 5_000);

    run(1.5, 10_000);

    assertThat(servedWaits).hasSize(5_000).containsOnly(0L);
    assertThat(rejectedWaits).hasSize(5_000).allMatch(wait -> wait <= patienceMillis);
  }

  @Test
  void isFullAtItsLimitAndStillReachesPatientClients() {
    run(3, 20_000);
    arrive(1);

    assertThat(queue.isFull()).isTrue();
    assertThat(rejectedWaits).hasSizeGreaterThan(9_000);
  }

  @Test
  void servesABurstWholeAgainAfterASpike() {
    patienceMillis = 2_000;
    run(3, 10_000);
    run(0.8, 5_000);
    run(0.8, 5_000);
    assertThat(rejectedWaits).isEmpty();
    arrive(1_500);

    run(0, 2_000);

    assertThat(servedWaits).hasSize(1_500).isSorted();
  }
}
