// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

final class LoadTest {
  private static final Duration LIMIT = Duration.ofMinutes(1);

  private final Load load = new Load();

  @Test
  void aBlockingClientSendsUntilItHasHadEnough() throws InterruptedException {
    List<Integer> sent = new CopyOnWriteArrayList<>();
    load.add(Duration.ZERO, number -> sent.add(number) && number < 2);

    assertThat(load.awaitEnd(LIMIT)).isZero();
    assertThat(sent).containsExactly(0, 1, 2);
  }

  @Test
  void aStopEndsAPauseAndWaitsForARequestInFlight() throws InterruptedException {
    List<Load.Turn> turns = new ArrayList<>();
    load.add(turns::add);
    load.add(turns::add);
    turns.get(0).nextAfter(Duration.ofDays(1).toNanos());

    load.stop();
    assertThat(load.awaitEnd(Duration.ZERO)).isEqualTo(1);
    turns.get(1).next();

    assertThat(load.awaitEnd(Duration.ZERO)).isZero();
    assertThat(turns).hasSize(2);
  }

  @Test
  void anOpenLoopDoesNotWaitForEarlierRequests() throws InterruptedException {
    Runnable first = load.beginAt(System.nanoTime());
    Runnable second = load.beginAt(System.nanoTime());
    second.run();
    assertThat(load.awaitEnd(Duration.ZERO)).isEqualTo(1);

    first.run();
    assertThat(load.awaitEnd(Duration.ZERO)).isZero();
  }
}
