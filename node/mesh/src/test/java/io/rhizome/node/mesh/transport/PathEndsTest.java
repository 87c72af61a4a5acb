// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import org.junit.jupiter.api.Test;

final class PathEndsTest {
  private final Member ship = RelayViews.member(1, "ship");
  private final Member office = RelayViews.member(2, "office");
  private final PathEnds ends = new PathEnds(office, office, ship, new Endpoint("host2", 7700));

  @Test
  void aConnectionPassesANatOfWhichItsNodeLearnsLater() {
    assertThat(ends.passesNat(RelayViews.view(ship, office))).isFalse();

    Member hidden = RelayViews.member(1, "ship", office.id());

    assertThat(ends.passesNat(RelayViews.view(hidden, office))).isTrue();
  }
}
