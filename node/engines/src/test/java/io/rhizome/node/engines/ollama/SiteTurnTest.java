// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.GetOllamaCopyResponse.Stage;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SiteTurnTest {
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final List<NodeId> IDS =
      Stream.of("a", "b", "c").map(name -> LayerReaderTest.holder(name).id()).sorted().toList();
  private static final NodeId LOWER = IDS.get(0);
  private static final NodeId SELF = IDS.get(1);
  private static final NodeId HIGHER = IDS.get(2);

  private final SiteTurn turn = new SiteTurn(SELF, 100_000_000, 0);

  private static boolean waits(SiteTurn turn, long nowNanos, Map<NodeId, Stage> others) {
    return !turn.begins(nowNanos, others) && turn.stage() == Stage.WAITING;
  }

  @Test
  void oneOfThreeNodesBeginsHoweverTheirQuestionsCross() {
    for (int seed = 0; seed < 500; seed++) {
      Random random = new Random(seed);
      Map<NodeId, SiteTurn> turns = new HashMap<>();
      Map<NodeId, Map<NodeId, Stage>> answers = new HashMap<>();
      Set<NodeId> begun = new HashSet<>();
      for (int step = 0; step < 600; step++) {
        // A lone waiter would go on after the time for gossip, which passes once.
        long now = step < 300 ? 0 : SiteTurn.GOSSIP_NANOS;
        NodeId node = IDS.get(random.nextInt(IDS.size()));
        NodeId asked = IDS.get(random.nextInt(IDS.size()));
        SiteTurn own = turns.computeIfAbsent(node, id -> new SiteTurn(id, 100_000_000, 0));
        Map<NodeId, Stage> heard = answers.computeIfAbsent(node, _ -> new HashMap<>());
        if (!asked.equals(node)) {
          SiteTurn other = turns.get(asked);
          heard.putIfAbsent(asked, other == null ? Stage.NONE : other.stage());
        } else if (heard.size() == 2 && !begun.contains(node)) {
          if (own.begins(now, heard)) {
            begun.add(node);
          }
          heard.clear();
        }
      }
      assertThat(begun).as("seed %d", seed).hasSize(1);
    }
  }

  @Test
  void theLowestOfTheWaitingNodesGoesFirst() {
    assertThat(waits(turn, 0, Map.of(LOWER, Stage.NONE, HIGHER, Stage.WAITING))).isFalse();
    assertThat(waits(turn, 0, Map.of(LOWER, Stage.WAITING))).isTrue();
  }

  @Test
  void waitsForANodeThatFetchesAndThenForGossip() {
    assertThat(waits(turn, 0, Map.of(HIGHER, Stage.FETCHING))).isTrue();
    assertThat(waits(turn, SiteTurn.GOSSIP_NANOS - 1, Map.of())).isTrue();
    assertThat(waits(turn, SiteTurn.GOSSIP_NANOS, Map.of())).isFalse();
  }

  @Test
  void aNodeThatNeverFinishesDelaysTheCopyOnlyUpToALimit() {
    Map<NodeId, Stage> claim = Map.of(LOWER, Stage.FETCHING);
    assertThat(waits(turn, 3_209 * SECOND, claim)).isTrue();
    assertThat(waits(turn, 3_210 * SECOND, claim)).isFalse();
    assertThat(waits(new SiteTurn(SELF, 1L << 58, 0), 86_410 * SECOND, claim)).isFalse();
  }
}
