// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.executor.Headroom;
import io.rhizome.node.protocol.Reasons;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class InFlightBytesTest {
  private static final long KIB = 1024;

  /** An eighth is for small requests. */
  private static final long LIMIT = 1000 * KIB * 8 / 7;

  private final List<String> evicted = new ArrayList<>();
  private long now;
  private boolean scarce;
  private final InFlightBytes memory = new InFlightBytes(LIMIT, () -> now, () -> scarce);

  private InFlightBytes.Hold receiving(String name, long kib) {
    InFlightBytes.Hold hold = memory.receiving(() -> evicted.add(name));
    assertThat(hold.grow(kib * KIB)).isTrue();
    return hold;
  }

  @Test
  void unknownCallersLoseEvenSmallHoldsWhenTheyStall() {
    long[] nowNanos = {0};
    boolean[] evicted = {false};
    InFlightBytes unknown = InFlightBytes.forUnknownCallers(100, () -> nowNanos[0]);
    assertThat(unknown.receiving(() -> evicted[0] = true).grow(100)).isTrue();

    nowNanos[0] = 3_000_000_000L;

    assertThat(unknown.receiving(() -> {}).grow(100)).isTrue();
    assertThat(evicted[0]).isTrue();
  }

  @Test
  void aFullControlGroupRefusesWhatTheBudgetAllowsButLeavesRoomForSmallRequests() {
    Headroom none = new Headroom(new FullGauge());
    InFlightBytes large = new InFlightBytes(1L << 30, () -> now, () -> false, () -> none, 0);
    InFlightBytes.Hold alone = large.hold();
    assertThat(alone.grow(16 * KIB * KIB)).isFalse();
    assertThat(alone.canNeverFit()).isTrue();
    assertThat(alone.refusal()).contains("cannot fit even alone");

    InFlightBytes.Hold small = large.hold();
    while (small.grow(10 * KIB)) {
      small = large.hold();
    }
    assertThat(large.held()).isBetween(3 * KIB * KIB, 5 * KIB * KIB);
    assertThat(small.canNeverFit()).isFalse();
    assertThat(small.refusal()).startsWith(Reasons.MEMORY_FULL_TEXT);
  }

  private static final class FullGauge implements Headroom.Gauge {
    @Override
    public long freeBytes(long comingHeapBytes) {
      return 0;
    }

    @Override
    public long otherProgramsBytes() {
      return 0;
    }

    @Override
    public long freeHeapBytes() {
      return Long.MAX_VALUE;
    }

    @Override
    public void reclaim(boolean toSystem) {}

    @Override
    public boolean hasOneRequest() {
      return true;
    }

    @Override
    public long nanos() {
      return 0;
    }
  }

  @Test
  void aRequestWithTwoReservationsDoesNotWaitForItself() {
    assertThat(memory.hold().grow(600 * KIB)).isTrue();
    InFlightBytes.Hold answer = memory.holdBeside(600 * KIB);

    assertThat(memory.hold().grow(600 * KIB)).isFalse();
    assertThat(answer.grow(600 * KIB)).isTrue();
  }

  @Test
  void rejectsARequestOverBudgetUnlessItIsTheOnlyOne() {
    InFlightBytes.Hold first = memory.hold();
    assertThat(first.grow(2000 * KIB)).isTrue();
    assertThat(memory.hold().grow(100 * KIB)).isFalse();

    first.release();

    assertThat(memory.held()).isZero();
    assertThat(memory.hold().grow(1000 * KIB)).isTrue();
  }

  @Test
  void neitherReservesNorEvictsWhileBuffersAreScarce() {
    InFlightBytes.Hold older = receiving("older", 100);
    receiving("younger", 100);

    scarce = true;
    assertThat(older.grow(1)).isFalse();
    scarce = false;

    assertThat(older.grow(1)).isTrue();
    assertThat(evicted).isEmpty();
  }

  @Test
  void smallRequestsHaveReservedMemory() {
    assertThat(memory.hold().grow(999 * KIB)).isTrue();

    assertThat(memory.hold().grow(65 * KIB)).isFalse();
    assertThat(memory.hold().grow(64 * KIB)).isTrue();
  }

  @Test
  void evictsTheNewestPartialRequestForOlderOnes() {
    InFlightBytes.Hold oldest = receiving("oldest", 400);
    InFlightBytes.Hold middle = receiving("middle", 300);
    InFlightBytes.Hold youngest = receiving("youngest", 300);

    assertThat(youngest.grow(KIB)).isFalse();
    assertThat(oldest.grow(200 * KIB)).isTrue();

    assertThat(evicted).containsExactly("youngest");
    assertThat(youngest.grow(KIB)).isFalse();
    assertThat(middle.grow(100 * KIB)).isTrue();
    assertThat(memory.held()).isEqualTo(1000 * KIB);
  }

  @Test
  void evictsPartialRequestsForACompleteOne() {
    InFlightBytes.Hold older = receiving("older", 500);
    InFlightBytes.Hold younger = receiving("younger", 500);
    younger.arrived();

    assertThat(younger.grow(400 * KIB)).isTrue();

    assertThat(evicted).containsExactly("older");
    older.release();
    assertThat(memory.held()).isEqualTo(900 * KIB);
    assertThat(memory.hold().grow(200 * KIB)).isFalse();
  }

  @Test
  void evictsAStalledClientFirst() {
    InFlightBytes.Hold still = receiving("still", 500);
    InFlightBytes.Hold sent = memory.sending(() -> evicted.add("sent"));
    assertThat(sent.grow(400 * KIB)).isTrue();
    sent.awaitClient(64 * KIB);
    assertThat(memory.receiving(() -> {}).grow(200 * KIB)).isFalse();

    now += TimeUnit.SECONDS.toNanos(3);
    still.received(64 * KIB);
    InFlightBytes.Hold next = receiving("next", 200);

    assertThat(evicted).containsExactly("sent");
    now += TimeUnit.SECONDS.toNanos(3);
    next.received(64 * KIB);
    assertThat(next.grow(400 * KIB)).isTrue();
    assertThat(evicted).containsExactly("sent", "still");
  }

  @Test
  void servesWaitingReservationsInOrder() {
    InFlightBytes.Hold busy = memory.hold();
    assertThat(busy.grow(900 * KIB)).isTrue();
    InFlightBytes.Hold first = memory.sending(() -> {});
    InFlightBytes.Hold second = memory.sending(() -> {});
    assertThat(first.growInTurn(500 * KIB)).isFalse();
    assertThat(second.growInTurn(KIB)).isFalse();

    busy.release();

    assertThat(second.growInTurn(KIB)).isFalse();
    assertThat(first.growInTurn(500 * KIB)).isTrue();
    assertThat(second.growInTurn(KIB)).isTrue();
  }

  @Test
  void aClosedReservationDoesNotBlockLaterOnes() {
    InFlightBytes.Hold busy = memory.hold();
    assertThat(busy.grow(900 * KIB)).isTrue();
    InFlightBytes.Hold gone = memory.sending(() -> {});
    InFlightBytes.Hold next = memory.sending(() -> {});
    assertThat(gone.growInTurn(500 * KIB)).isFalse();
    gone.close();
    assertThat(gone.growInTurn(500 * KIB)).isFalse();

    assertThat(next.growInTurn(KIB)).isTrue();
  }
}
