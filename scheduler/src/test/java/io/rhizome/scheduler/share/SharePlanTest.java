// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SharePlanTest {
  private static final long MILLI = 1_000_000;
  private static final long HANGS = 1_000_000_000 * MILLI;

  /**
   * Holders that run one part at a time, in virtual time. The plan first takes them all for equal.
   */
  private static final class Pool {
    final VirtualTime time = new VirtualTime();
    final EventQueue events = new EventQueue(time);
    final List<SharePlan.Offer> offers = new ArrayList<>();
    final Map<NodeId, Long> rowNanos = new HashMap<>();
    final Map<NodeId, Long> freeNanos = new HashMap<>();
    final Map<SharePlan.Part, Runnable> running = new HashMap<>();
    final List<SharePlan.Part> sent = new ArrayList<>();
    final SharePlan plan;
    final int[] answers;
    BooleanSupplier fails = () -> false;

    Pool(int rows) {
      plan = new SharePlan(LongStream.generate(() -> 1).limit(rows).toArray());
      answers = new int[rows];
    }

    Pool with(long nanos, long delayNanos) {
      NodeId id = NodeId.ofPublicKey(new byte[] {(byte) offers.size()});
      offers.add(new SharePlan.Offer(id, delayNanos, 40e6, 1));
      rowNanos.put(id, nanos);
      return this;
    }

    long runMillis() {
      tick();
      while (!plan.isComplete()) {
        assertThat(events.runNext(1_000_000 * MILLI)).isTrue();
      }
      assertThat(answers).containsOnly(1);
      assertThat(running).isEmpty();
      return time.nowNanos() / MILLI;
    }

    private void tick() {
      assign();
      events.at(time.nowNanos() + 250 * MILLI, this::tick);
    }

    private void assign() {
      for (SharePlan.Part part : plan.assign(time.nowNanos(), offers)) {
        long end =
            Math.max(time.nowNanos(), freeNanos.getOrDefault(part.holder(), 0L))
                + (part.to() - part.from()) * rowNanos.getOrDefault(part.holder(), 0L);
        freeNanos.put(part.holder(), end);
        sent.add(part);
        running.put(part, events.cancellableAt(end, () -> end(part)));
      }
      assertThat(plan.isIdle()).isEqualTo(plan.isComplete());
    }

    private void end(SharePlan.Part part) {
      running.remove(part);
      if (fails.getAsBoolean()) {
        plan.onFailure(part);
      } else {
        IntStream.range(part.from(), part.to()).forEach(row -> answers[row]++);
        plan.onAnswer(time.nowNanos(), part)
            .forEach(copy -> Objects.requireNonNull(running.remove(copy)).run());
      }
      assign();
    }
  }

  @Test
  void twoEqualHoldersHalveTheTimeAndRunNoRowTwice() {
    Pool pool = new Pool(64).with(40 * MILLI, 0).with(40 * MILLI, MILLI);

    assertThat(pool.runMillis()).isEqualTo(32 * 40);
    assertThat(pool.sent.stream().mapToInt(part -> part.to() - part.from()).sum()).isEqualTo(64);
  }

  @Test
  void aFastHolderTakesMoreThanASlowOne() {
    Pool pool = new Pool(70).with(40 * MILLI, 0).with(80 * MILLI, 0).with(160 * MILLI, 0);

    assertThat(pool.runMillis()).isBetween(1_600L, 1_760L);
  }

  @Test
  void aHolderThatIsTooFarAwayGetsNothing() {
    Pool pool = new Pool(8).with(40 * MILLI, 0).with(MILLI, 600 * MILLI);

    assertThat(pool.runMillis()).isEqualTo(8 * 40);
    assertThat(pool.sent)
        .extracting(SharePlan.Part::holder)
        .containsOnly(pool.offers.get(0).holder());
  }

  @Test
  void thePartsOfAHungHolderRunElsewhereWithoutAPause() {
    assertThat(new Pool(64).with(HANGS, 0).with(40 * MILLI, 0).runMillis()).isEqualTo(64 * 40);
  }

  @Test
  void everyRowIsAnsweredOnceWhateverFailsOrHangs() {
    for (int seed = 0; seed < 300; seed++) {
      Random random = new Random(seed);
      Pool pool = new Pool(random.nextInt(2, 200)).with(40 * MILLI, random.nextInt(300) * MILLI);
      for (int more = random.nextInt(6); more > 0; more--) {
        pool.with(
            random.nextInt(4) == 0 ? HANGS : random.nextInt(1, 400) * MILLI,
            random.nextInt(300) * MILLI);
      }
      pool.fails = () -> random.nextInt(5) == 0;

      assertThat(pool.runMillis()).as("seed %d", seed).isLessThan(60_000);
    }
  }
}
