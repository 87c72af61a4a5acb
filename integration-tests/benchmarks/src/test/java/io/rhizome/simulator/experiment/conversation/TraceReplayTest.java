// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.conversation;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.simulator.conversation.TraceRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class TraceReplayTest {
  private static final int CACHE_TOKENS = 200_000;
  private static final long SEED = 1;

  /** Forty conversations at a time, which share their first block and last about five turns. */
  private static List<TraceRequest> trace() {
    Random random = new Random(SEED);
    Map<Integer, List<Integer>> open = new HashMap<>();
    List<TraceRequest> trace = new ArrayList<>();
    long millis = 0;
    int lastBlock = 0;
    for (int i = 0; i < 600; i++) {
      int user = random.nextInt(40);
      if (random.nextInt(5) == 0) {
        open.remove(user);
      }
      List<Integer> blocks = open.computeIfAbsent(user, key -> new ArrayList<>(List.of(0)));
      for (int added = random.nextInt(blocks.size() == 1 ? 20 : 4); added >= 0; added--) {
        blocks.add(++lastBlock);
      }
      millis += (long) (300 * random.nextExponential());
      trace.add(new TraceRequest(millis, blocks.size() * TraceRequest.BLOCK_TOKENS, 100, blocks));
    }
    return trace;
  }

  private static TraceReplay.Measured run(CacheKnowledge knowledge) {
    return TraceReplay.run(trace(), knowledge, CACHE_TOKENS, SEED);
  }

  @Test
  void findsTheCachesFromAnyNodeEvenIfEnginesReportNothing() {
    TraceReplay.Measured blind = run(CacheKnowledge.NONE);
    TraceReplay.Measured best = run(CacheKnowledge.TRUE_AFTER_PROBES);
    for (CacheKnowledge knowledge : List.of(CacheKnowledge.ESTIMATED, CacheKnowledge.UNCORRECTED)) {
      TraceReplay.Measured ours = run(knowledge);
      assertThat(ours.firstTokenMillis()).isLessThan(0.85 * blind.firstTokenMillis());
      assertThat(ours.cachedShare()).isGreaterThan(0.95 * best.cachedShare());
    }
  }
}
