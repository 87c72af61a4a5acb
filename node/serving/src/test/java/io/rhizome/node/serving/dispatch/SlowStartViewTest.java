// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.node.mesh.paths.PathTable;
import io.rhizome.node.serving.dispatch.view.ClusterViewBuilder;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Peers;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class SlowStartViewTest {
  private static final long SECOND = 1_000_000_000L;
  private static final NodeId SELF = NodeId.ofPublicKey(new byte[] {0});
  private static final NodeId PEER = NodeId.ofPublicKey(new byte[] {1});

  private MembershipView members = afterStarts(1);
  private final ClusterViewBuilder views =
      new ClusterViewBuilder(
          () -> members,
          List::of,
          now -> Load.UNKNOWN,
          new PlainRouting(),
          new Peers(List::of),
          PathTable.withoutEvidence(),
          0);

  @Test
  void limitsAPeerThatRestartedBeforeAnybodyMissedIt() {
    assertThat(windowAt(100)).isEqualTo(Integer.MAX_VALUE);

    members = afterStarts(2);

    assertThat(windowAt(101)).isEqualTo(4);
    assertThat(windowAt(112)).isEqualTo(Integer.MAX_VALUE);
  }

  @Test
  void doesNotTakeARestartDuringALongPauseForARecentOne() {
    assertThat(windowAt(100)).isEqualTo(Integer.MAX_VALUE);

    members = afterStarts(2);

    assertThat(windowAt(3_600)).isEqualTo(Integer.MAX_VALUE);
  }

  private int windowAt(long seconds) {
    return views.current(seconds * SECOND).slowStart().window(seconds * SECOND, PEER);
  }

  private static MembershipView afterStarts(long starts) {
    Endpoint address = new Endpoint("127.0.0.1", 1);
    NodeState state = new NodeState(address, address, new TreeMap<>(), List.of());
    Member peer = new Member(PEER, Member.Status.ALIVE, starts << 32, state, 0);
    return new MembershipView(SELF, starts, new TreeMap<>(Map.of(PEER, peer)));
  }
}
