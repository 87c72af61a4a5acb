// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.v1.MeshTotals;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.NodeQuery;
import io.rhizome.v1.SiteTotals;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class NodePageTest {
  private static final List<NodeInfo> FLEET =
      IntStream.range(0, 2_000)
          .mapToObj(i ->
              NodeInfo.newBuilder()
                  .setNodeId("n" + i)
                  .setStatus(i == 1_999 ? "DEAD" : i == 700 ? "SUSPECT" : "ALIVE")
                  .putLabels("site", "ship-" + i / 2)
                  .build())
          .toList();

  private static List<String> ids(NodeQuery.Builder query) {
    return NodePage.of(FLEET, query.build()).nodes().stream().map(NodeInfo::getNodeId).toList();
  }

  @Test
  void theWorstComeFirstAndPagesDoNotOverlap() {
    assertThat(ids(NodeQuery.newBuilder().setLimit(3))).containsExactly("n1999", "n700", "n0");
    assertThat(ids(NodeQuery.newBuilder().setOffset(3).setLimit(2))).containsExactly("n1", "n2");
    assertThat(ids(NodeQuery.newBuilder().setOffset(-1))).isEmpty();
  }

  @Test
  void aFilterFindsTextOrOneLabel() {
    assertThat(ids(NodeQuery.newBuilder().setFilter("dead"))).containsExactly("n1999");
    assertThat(ids(NodeQuery.newBuilder().setFilter("Ship-99"))).hasSize(22);
    assertThat(ids(NodeQuery.newBuilder().setFilter("site=ship-99")))
        .containsExactly("n198", "n199");
  }

  @Test
  void theTotalsCoverAllSites() {
    MeshTotals totals =
        NodePage.of(FLEET, NodeQuery.newBuilder().setFilter("dead").build()).totals(FLEET);

    assertThat(totals.getMatching()).isEqualTo(1);
    assertThat(totals.getSitesList())
        .hasSize(1_000)
        .filteredOn(site -> site.getAlive() < site.getNodes())
        .extracting(SiteTotals::getSite)
        .containsExactly("ship-350", "ship-999");
  }
}
