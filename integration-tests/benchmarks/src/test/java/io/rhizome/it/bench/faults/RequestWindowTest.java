// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class RequestWindowTest {
  private static final long MILLI = 1_000_000;

  private static void add(
      RequestLog log, long startMillis, long endMillis, RequestOutcome outcome) {
    log.add(
        startMillis * MILLI,
        endMillis * MILLI,
        outcome,
        outcome == RequestOutcome.ANSWERED ? 2 : 0);
  }

  @Test
  void theLongestGapIsBetweenAnswersOfAnyClientThatFollowEachOther() {
    RequestLog one = new RequestLog();
    RequestLog other = new RequestLog();
    add(one, 0, 10, RequestOutcome.ANSWERED);
    add(other, 0, 40, RequestOutcome.ANSWERED);
    add(one, 10, 60, RequestOutcome.FAILED);
    add(one, 60, 90, RequestOutcome.ANSWERED);
    add(other, 40, 200, RequestOutcome.ANSWERED);
    RequestWindow all = RequestWindow.of(List.of(one, other));
    assertThat(all.span(20 * MILLI, 80 * MILLI).longestGapMillis()).isEqualTo(50);
    assertThat(all.span(80 * MILLI, 100 * MILLI).longestGapMillis()).isEqualTo(110);
  }

  @Test
  void aSpanIncludesAllOverlappingRequests() {
    RequestLog log = new RequestLog();
    add(log, 0, 10, RequestOutcome.ANSWERED);
    add(log, 10, 30, RequestOutcome.FAILED);
    add(log, 30, 35, RequestOutcome.REJECTED);
    add(log, 50, 70, RequestOutcome.ANSWERED);
    RequestWindow span = RequestWindow.of(List.of(log)).span(20 * MILLI, 50 * MILLI);
    assertThat(span.count()).isEqualTo(2);
    assertThat(span.count(RequestOutcome.FAILED)).isEqualTo(1);
    assertThat(span.count(RequestOutcome.REJECTED)).isEqualTo(1);
    assertThat(span.slowestMillis()).isEqualTo(20);
    assertThat(span.quantileMillis(RequestOutcome.ANSWERED, 0.99)).isZero();
  }

  @Test
  void answersAreCountedByNodeAndByHowLongTheyTook() {
    RequestLog log = new RequestLog();
    for (int i = 1; i <= 100; i++) {
      add(log, 1_000, 1_000 + i, RequestOutcome.ANSWERED);
    }
    add(log, 1_000, 4_000, RequestOutcome.FAILED);
    RequestWindow all = RequestWindow.of(List.of(log));
    assertThat(all.answeredBy(2)).isEqualTo(100);
    assertThat(all.answeredBy(3)).isZero();
    assertThat(all.answeredWithin(25 * MILLI, 100 * MILLI)).isEqualTo(25);
    assertThat(all.answeredWithin(25 * MILLI, 10 * MILLI)).as("before the drain").isEqualTo(10);
    assertThat(all.longerThan(100 * MILLI)).isEqualTo(1);
    assertThat(all.quantileMillis(RequestOutcome.ANSWERED, 0.99)).isEqualTo(99);
  }

  @Test
  void aLogGrowsBeyondItsInitialCapacity() {
    RequestLog log = new RequestLog();
    for (int i = 0; i < 40_000; i++) {
      log.add(i, i + 1, RequestOutcome.ANSWERED, 2);
    }
    assertThat(RequestWindow.of(List.of(log)).count()).isEqualTo(40_000);
  }
}
