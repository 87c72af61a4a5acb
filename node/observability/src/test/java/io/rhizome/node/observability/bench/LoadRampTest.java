// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.protocol.RequestText;
import io.rhizome.v1.BenchLimit;
import io.rhizome.v1.BenchResult;
import io.rhizome.v1.BenchStep;
import io.rhizome.v1.RequestAttempt;
import io.rhizome.v1.RequestRecord;
import io.rhizome.v1.TimeParts;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalInt;
import java.util.PriorityQueue;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

class LoadRampTest {
  private static final long MILLI = 1_000_000;

  private final List<Integer> tried = new ArrayList<>();

  private record Running(long sentNanos, long startNanos, long endNanos) {}

  /** Runs a step in virtual time, against a node whose slots each take 100 ms for a request. */
  private static BenchStep runAgainst(int slots, int users) {
    LoadStep step = new LoadStep(users, 0, 2_000 * MILLI);
    PriorityQueue<Long> freeAt = new PriorityQueue<>(Collections.nCopies(slots, 0L));
    PriorityQueue<Running> running =
        new PriorityQueue<>(Comparator.comparingLong(Running::endNanos));
    for (int user = 0; user < users; user++) {
      running.add(start(freeAt, 0));
    }
    while (!step.isOver()) {
      Running next = running.remove();
      if (step.onEnded(next.endNanos(), answered(next))) {
        running.add(start(freeAt, next.endNanos()));
      }
    }
    assertThat(running).isEmpty();
    return step.result();
  }

  private static Running start(PriorityQueue<Long> freeAt, long nowNanos) {
    long startNanos = Math.max(nowNanos, freeAt.remove());
    freeAt.add(startNanos + 100 * MILLI);
    return new Running(nowNanos, startNanos, startNanos + 100 * MILLI);
  }

  private static RequestRecord answered(Running request) {
    return RequestRecord.newBuilder()
        .setTotalMicros((request.endNanos() - request.sentNanos()) / 1_000)
        .setParts(
            TimeParts.newBuilder()
                .setQueueMicros((request.startNanos() - request.sentNanos()) / 1_000))
        .addAttempts(RequestAttempt.newBuilder().setNode("gpu").setOutcome(RequestText.ANSWERED))
        .build();
  }

  private static BenchStep refused(int users) {
    LoadStep step = new LoadStep(users, 0, 2_000 * MILLI);
    RequestRecord failure =
        RequestRecord.newBuilder()
            .setFailure("overloaded")
            .addAttempts(RequestAttempt.newBuilder().setNode("gpu").setOutcome("overloaded"))
            .build();
    while (!step.isOver()) {
      var _ = step.onEnded(MILLI, failure);
    }
    return step.result();
  }

  private BenchResult.Builder ramp(int maxUsers, IntFunction<BenchStep> mesh) {
    LoadRamp ramp = new LoadRamp(maxUsers);
    for (OptionalInt users = OptionalInt.of(1); users.isPresent(); ) {
      tried.add(users.getAsInt());
      users = ramp.next(mesh.apply(users.getAsInt()));
    }
    return ramp.result();
  }

  @Test
  void findsTheSlotsOfAnEngineAndNamesItsQueue() {
    BenchResult.Builder result = ramp(256, users -> runAgainst(6, users));

    assertThat(tried).containsExactly(1, 2, 4, 8, 16, 32, 6, 5);
    assertThat(result.getEnd()).isEqualTo(BenchResult.End.SATURATED);
    assertThat(result.getAtLimit()).isTrue();
    assertThat(result.getKnee().getUsers()).isEqualTo(6);
    assertThat(result.getKnee().getRequestsPerSecond()).isEqualTo(60);
    assertThat(result.getKnee().getP99Micros()).isBetween(99_000L, 101_000L);
    assertThat(result.getLimitsList())
        .map(limit -> limit.getNode() + " " + limit.getPart())
        .containsExactly("gpu queue");
  }

  @Test
  void claimsNoKneeAndNoLimitWhileTheThroughputStillGrows() {
    BenchResult.Builder result = ramp(12, users -> runAgainst(100, users));

    assertThat(tried).containsExactly(1, 2, 4, 8, 12);
    assertThat(result.getEnd()).isEqualTo(BenchResult.End.MAX_USERS);
    assertThat(result.getAtLimit()).isFalse();
    assertThat(result.getLimitsList()).isEmpty();
  }

  @Test
  void raisesTheLoadNoFurtherOnceRequestsFail() {
    BenchResult.Builder result =
        ramp(256, users -> users > 2 ? refused(users) : runAgainst(2, users));

    assertThat(tried).containsExactly(1, 2, 4);
    assertThat(result.getEnd()).isEqualTo(BenchResult.End.FAILURES);
    assertThat(result.getKnee().getUsers()).isEqualTo(2);
    assertThat(result.getLimitsList()).map(BenchLimit::getPart).containsExactly("refusals");
    assertThat(refused(4).getFailedMap()).containsEntry("overloaded", 6L);
  }
}
