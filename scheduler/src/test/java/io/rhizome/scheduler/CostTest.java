// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.resilience.Latencies;
import org.junit.jupiter.api.Test;

class CostTest {
  private static final long MILLI = 1_000_000;
  private static final long SECOND = 1_000 * MILLI;

  private final CostCurve curve = new CostCurve();

  @Test
  void aThousandQueriesDoNotEraseWhatADocumentHasShown() {
    curve.add(0, 8_000, 8_005 * MILLI, 16_010 * MILLI);
    for (int i = 0; i < 1_000; i++) {
      curve.add(0, 10, 15 * MILLI, 15 * MILLI);
    }

    assertThat(curve.cost(0, 0)).isEqualTo(new Cost(5 * MILLI, MILLI, 0, 0));
    assertThat(curve.workerNanos(4_000)).isEqualTo(8_010 * MILLI);
  }

  @Test
  void aSlowFirstRunDoesNotMakeLongRequestsLookFree() {
    curve.add(0, 10, SECOND, SECOND);
    curve.add(0, 100, 100 * MILLI, 100 * MILLI);

    assertThat(curve.cost(0, 0).nanos(10_000)).isEqualTo(10 * SECOND);
  }

  @Test
  void forgetsAnOldSpeedAfterAPause() {
    for (int i = 0; i < 100; i++) {
      curve.add(0, 100, SECOND, SECOND);
    }
    curve.add(60 * SECOND, 100, MILLI, MILLI);

    assertThat(curve.cost(0, 0).nanos(100)).isEqualTo(MILLI);
  }

  @Test
  void aQueryMeetsNeitherTheQueueNorTheRunTimeOfDocuments() {
    Load busy = new Load(3, 1, 6 * SECOND, 3 * SECOND);
    Cost cost = new Cost(0, MILLI, 0, 6 * SECOND);

    assertThat(cost.applyTo(busy, 10)).isEqualTo(new Load(3, 1, 0, 10 * MILLI));
    assertThat(cost.applyTo(busy, 9_000)).isEqualTo(new Load(3, 1, 6 * SECOND, 9 * SECOND));
  }

  @Test
  void anIdleHolderIsTriedAgainSoonerWithAShortRequest() {
    Cost idle = new Cost(0, MILLI, 2 * SECOND, 0);

    assertThat(idle.applyTo(Load.UNKNOWN, 8).serviceNanos()).isEqualTo(2 * MILLI);
    assertThat(idle.applyTo(Load.UNKNOWN, 8_000).serviceNanos()).isEqualTo(8 * SECOND);
  }

  @Test
  void aLongRequestIsNeitherHedgedNorTimedOutByTheTimesOfShorterOnes() {
    Latencies latencies = new Latencies();
    Latencies.Key query = new Latencies.Key("m", Cost.sizeClass(10));
    for (int i = 0; i < 100; i++) {
      latencies.add(0, query, MILLI);
    }

    assertThat(latencies.timeoutNanos(0, new Latencies.Key("m", Cost.sizeClass(8_000)), 0))
        .isEqualTo(-1);
    assertThat(latencies.hedgeNanos(0, new Latencies.Key("m", Cost.sizeClass(30)), SECOND))
        .isGreaterThan(SECOND);
    assertThat(latencies.timeoutNanos(0, query, 10 * MILLI)).isEqualTo(100 * MILLI);
  }
}
