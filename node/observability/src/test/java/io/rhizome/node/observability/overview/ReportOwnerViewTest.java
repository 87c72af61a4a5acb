// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReportOwnerViewTest {
  private static final NodeRights LIMITED =
      new NodeRights(NodeRights.Vote.NO, List.of(), List.of("m"));

  private final List<ReportingNode> nodes =
      IntStream.range(0, 4)
          .mapToObj(i ->
              new ReportingNode(
                  NodeId.ofPublicKey(new byte[i]), "n" + i, "rome", "eu", true, false))
          .toList();

  private List<ReportingNode> order(Set<NodeId> narrow) {
    return new ReportOwners(
            nodes,
            (site, other) -> false,
            new ReportOwners.Fleet(site -> false, site -> false, narrow::contains))
        .siteOrder("rome");
  }

  @Test
  void aNodeWithFewerRightsThanItsSiteOwnsItLast() {
    ReportingNode box = order(Set.of()).get(0);

    Set<NodeId> narrow =
        ReportOwnerView.narrowAmong(nodes, id -> id.equals(box.id()) ? LIMITED : NodeRights.ALL);

    assertThat(order(narrow)).endsWith(box);
    assertThat(ReportOwnerView.narrowAmong(nodes, id -> LIMITED)).isEmpty();
  }
}
