// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.Priority;
import org.junit.jupiter.api.Test;

class LoopHeartbeatTest {
  private static final int CROWD = 500;

  private final SteppedTimers loop = new SteppedTimers();

  /** The time that has passed without the loop running its timers. */
  private long stallNanos;

  private final LoopHeartbeat heartbeat = new LoopHeartbeat(() -> loop.now() + stallNanos, loop);

  @Test
  void stopsOneBeatAfterTheLastRequest() {
    loop.advance(ofSeconds(60));
    assertThat(loop.fired).isZero();

    assertThat(heartbeat.shed(Priority.STANDARD, "", true)).isZero();
    loop.advance(ofSeconds(60));

    assertThat(loop.fired).isEqualTo(2);
  }

  @Test
  void rejectsWithTheDelayOnceCrowdsHaveWaitedForASecond() {
    assertThat(lastOfSlowTurns(3, true)).isZero();

    assertThat(lastOfSlowTurns(3, true)).isEqualTo(ofMillis(480).toNanos());
  }

  @Test
  void forgetsAnOverloadWhileItSleeps() {
    assertThat(lastOfSlowTurns(6, true)).isPositive();

    loop.advance(ofSeconds(60));

    assertThat(lastOfSlowTurns(1, true)).isZero();
  }

  @Test
  void requestsFromOtherThreadsAreNoEvidenceOfOverload() {
    assertThat(lastOfSlowTurns(10, false)).isZero();
  }

  /** Lets a crowd arrive in each turn of 500 ms. Returns the verdict on the last request. */
  private long lastOfSlowTurns(int turns, boolean onLoop) {
    long verdict = heartbeat.shed(Priority.STANDARD, "", onLoop);
    for (int turn = 0; turn < turns; turn++) {
      stallNanos += ofMillis(480).toNanos();
      for (int i = 0; i < CROWD; i++) {
        verdict = heartbeat.shed(Priority.STANDARD, "", onLoop);
      }
      loop.advance(ofMillis(20));
    }
    return verdict;
  }
}
