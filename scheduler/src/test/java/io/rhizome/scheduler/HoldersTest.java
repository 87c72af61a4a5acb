// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class HoldersTest {
  /** Returns the order of versions 1, 2 ... for the given holder counts. */
  private static List<Long> order(int... counts) {
    SortedMap<Long, List<NodeId>> nodes = new TreeMap<>();
    for (int i = 0; i < counts.length; i++) {
      nodes.put(i + 1L, IntStream.range(0, counts[i]).mapToObj(Views::node).toList());
    }
    return List.copyOf(new Holders(nodes).byVersion().keySet());
  }

  @Test
  void aNewVersionTakesOverOnceMoreThanHalfAsManyNodesHoldIt() {
    assertThat(order(1, 1)).containsExactly(2L, 1L);
    assertThat(order(2, 1)).containsExactly(1L, 2L);
    assertThat(order(2, 2)).containsExactly(2L, 1L);
    assertThat(order(5, 1)).containsExactly(1L, 2L);
    assertThat(order(5, 2)).containsExactly(1L, 2L);
    assertThat(order(5, 3)).containsExactly(2L, 1L);
    assertThat(order(1_000, 500)).containsExactly(1L, 2L);
  }

  @Test
  void aNewVersionIsMeasuredAgainstAllOlderOnes() {
    assertThat(order(5, 5, 2)).containsExactly(2L, 1L, 3L);
    assertThat(order(5, 3, 2)).as("2 of 5").containsExactly(2L, 1L, 3L);
    assertThat(order(5, 1, 3)).containsExactly(3L, 2L, 1L);
  }
}
