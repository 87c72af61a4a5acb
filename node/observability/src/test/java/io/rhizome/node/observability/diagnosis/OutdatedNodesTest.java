// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import static io.rhizome.node.mesh.transport.RelayViews.member;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.previous.PreviousMembers;
import io.rhizome.node.base.problem.Problem;
import java.util.List;
import org.junit.jupiter.api.Test;

class OutdatedNodesTest {
  @Test
  void namesTheNodeAndItsUpgrade() {
    assertThat(OutdatedNodes.problems(List.of(speaking(Member.OLDEST_PROTOCOL - 1))))
        .singleElement()
        .returns("node-outdated", Problem::kind)
        .returns("ship", Problem::site)
        .extracting(Problem::remedy)
        .asString()
        .contains("install this release");
  }

  @Test
  void namesANodeOfTheLastReleaseOnlyOnceTheUpgradeIsFinished() {
    Member returned = speaking(Member.OLDEST_PROTOCOL);

    assertThat(PreviousMembers.isLeftBehind(returned, false)).isFalse();
    assertThat(PreviousMembers.isLeftBehind(speaking(Member.PROTOCOL), true)).isFalse();
    assertThat(PreviousMembers.isLeftBehind(returned, true)).isTrue();
    assertThat(OutdatedNodes.problems(List.of(returned)))
        .singleElement()
        .returns("node-outdated", Problem::kind)
        .extracting(Problem::remedy)
        .asString()
        .contains("rhizome upgrade PACKAGE");
  }

  private static Member speaking(int protocol) {
    Member ship = member(1, "ship");
    return new Member(
        ship.id(),
        ship.status(),
        ship.incarnation(),
        ship.state(),
        ship.rttNanos(),
        ship.reachability(),
        null,
        ship.relaying(),
        protocol);
  }
}
