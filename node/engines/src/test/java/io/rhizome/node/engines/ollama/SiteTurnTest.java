// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.GetOllamaCopyResponse.Stage;
import java.util.List;
import java.util.Map;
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

  @Test
  void theLowestOfTheWaitingNodesGoesFirst() {
    assertThat(turn.waits(0, Map.of(LOWER, Stage.NONE, HIGHER, Stage.WAITING))).isFalse();
    assertThat(turn.waits(0, Map.of(LOWER, Stage.WAITING))).isTrue();
  }

  @Test
  void waitsForANodeThatFetchesAndThenForGossip() {
    assertThat(turn.waits(0, Map.of(HIGHER, Stage.FETCHING))).isTrue();
    assertThat(turn.waits(SiteTurn.GOSSIP_NANOS - 1, Map.of())).isTrue();
    assertThat(turn.waits(SiteTurn.GOSSIP_NANOS, Map.of())).isFalse();
  }

  @Test
  void aNodeThatNeverFinishesDelaysTheCopyOnlyUpToALimit() {
    Map<NodeId, Stage> claim = Map.of(LOWER, Stage.FETCHING);
    assertThat(turn.waits(109 * SECOND, claim)).isTrue();
    assertThat(turn.waits(110 * SECOND, claim)).isFalse();
    assertThat(new SiteTurn(SELF, 1L << 58, 0).waits(3_610 * SECOND, claim)).isFalse();
  }
}
