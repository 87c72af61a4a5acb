// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.conversation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

class BatchingEngineTest {
  private static final double MILLI = 1e6;

  private final VirtualTime time = new VirtualTime();
  private final EventQueue events = new EventQueue(time);
  private final List<String> seen = new ArrayList<>();

  /** Reads 1,000 prompt tokens in 100 ms. A step takes 10 ms, and 2 ms for each further answer. */
  private BatchingEngine engine(int slots, int cacheTokens) {
    return new BatchingEngine(
        time,
        events,
        new EngineModel(10_000, 10 * MILLI, 2 * MILLI, 0, slots, 2_048, cacheTokens, false));
  }

  /** Sends a prompt that takes 50 ms to read, for an answer of 11 tokens. */
  private BooleanSupplier send(BatchingEngine engine, int block) {
    return engine.run(
        new TraceRequest(0, 499, 11, List.of(block)),
        () -> seen.add("first " + Math.round(time.nowNanos() / MILLI)),
        cached ->
            seen.add("end " + Math.round(time.nowNanos() / MILLI) + (cached > 0 ? " cached" : "")));
  }

  private List<String> run(BatchingEngine engine, int... blocks) {
    for (int block : blocks) {
      var _ = send(engine, block);
    }
    while (events.runNext(Long.MAX_VALUE)) {
      // Runs until the engine is idle.
    }
    return seen;
  }

  @Test
  void answersShareStepsAndSlowEachOtherDown() {
    assertThat(run(engine(8, 0), 1, 2))
        .containsExactly("first 60", "first 120", "end 228", "end 238");
  }

  @Test
  void aRequestWaitsForASlotAndThenFindsItsPrefix() {
    assertThat(run(engine(1, 4_096), 1, 1))
        .containsExactly("first 60", "end 160", "first 170", "end 270 cached");
  }

  @Test
  void aFullCacheDelaysRequestsAndEvictsPrefixes() {
    assertThat(run(engine(8, 1_000), 1, 2, 1))
        .containsExactly("first 60", "end 160", "first 220", "end 320", "first 380", "end 480");
  }

  @Test
  void aWithdrawnAnswerFreesItsSlot() {
    BatchingEngine engine = engine(1, 0);
    BooleanSupplier withdraw = send(engine, 1);
    events.runUntil(65_000_000);

    assertThat(withdraw.getAsBoolean()).isTrue();
    assertThat(run(engine, 2)).containsExactly("first 60", "first 130", "end 230");
  }

  @Test
  void aFitAtOneAndFourStreamsFindsTheEngineThatMadeTheRecording() {
    EngineModel real =
        new EngineModel(3_000, 15 * MILLI, 4 * MILLI, 2 * MILLI, 256, 2_048, 0, false);

    EngineModel fitted = EngineFit.of(record(real, 1, 4), 256, 2_048);

    assertThat(fitted.streamNanos()).isCloseTo(4 * MILLI, withinPercentage(5));
    assertThat(record(real, 2, 8).compare(fitted))
        .hasSize(2)
        .allMatch(row -> Math.abs(row.error()) < 0.02);
  }

  private static Recording record(EngineModel model, int... streams) {
    List<TimedAnswer> sent = new ArrayList<>();
    for (int input : List.of(100, 200, 400)) {
      for (int count : streams) {
        sent.addAll(
            Collections.nCopies(
                count, new TimedAnswer(sent.size() * 60_000_000_000L, input, 20, 1, 1)));
      }
    }
    return new Recording(new Recording(sent).replay(model).stream().flatMap(List::stream).toList());
  }
}
