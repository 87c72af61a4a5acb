// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.diagnosis;

import static io.rhizome.node.core.mesh.RelayViews.member;
import static io.rhizome.node.core.mesh.RelayViews.view;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.PeerRelease;
import io.rhizome.node.base.problem.Problem;
import java.util.List;
import org.junit.jupiter.api.Test;

class OutdatedNodesTest {
  private static List<Problem> beside(int protocol, Member.Status status) {
    Member like = member(1, "ship");
    Member peer =
        new Member(
            like.id(),
            status,
            1,
            like.state(),
            0,
            like.reachability(),
            null,
            like.relaying(),
            PeerRelease.ofProtocol(protocol));
    return OutdatedNodes.problems(view(member(0, "hq"), peer));
  }

  @Test
  void namesBothWaysToUpgradeANodeOfRelease04() {
    assertThat(beside(2, Member.Status.ALIVE))
        .singleElement()
        .returns("node-outdated", Problem::kind)
        .returns("ship", Problem::site)
        .extracting(Problem::remedy)
        .asString()
        .contains("through release 0.5", "all nodes stopped");
  }

  @Test
  void acceptsRelease05AndLaterOnesAndAStoppedNode() {
    assertThat(beside(4, Member.Status.ALIVE)).isEmpty();
    assertThat(beside(5, Member.Status.ALIVE)).isEmpty();
    assertThat(beside(2, Member.Status.LEFT)).isEmpty();
  }
}
