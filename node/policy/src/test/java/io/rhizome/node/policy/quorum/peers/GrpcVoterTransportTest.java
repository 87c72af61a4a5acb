// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum.peers;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.GossipMembers;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.link.LinkTraffic;
import io.rhizome.node.mesh.transport.MeshChannels;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class GrpcVoterTransportTest {
  /**
   * Threat model: a node with limited rights cannot "vote, lead or be followed without the right to
   * vote".
   */
  @Test
  void noRaftMessagePassesToOrFromANodeWithoutTheRight(@TempDir Path dir) throws Exception {
    try (GossipMembers nodes = new GossipMembers(dir, 3);
        EventLoops loops = NodeRuntime.system().eventLoops(1);
        MeshChannels channels =
            new MeshChannels(
                loops,
                new MeshTls(nodes.identity(0), nodes.enrolled()),
                () -> new MembershipView(nodes.id(0), 1, new TreeMap<>()),
                1 << 20,
                new LinkTraffic("", any -> ""))) {
      NodeId ship = nodes.id(2);
      GrpcVoterTransport transport = new GrpcVoterTransport(channels, node -> !node.equals(ship));
      List<NodeId> heard = new ArrayList<>();
      transport.serve((from, subject, body) -> {
        heard.add(from);
        return completedFuture(body);
      });

      assertThat(transport.received(nodes.id(1), "append", new byte[0])).isCompleted();
      assertThatThrownBy(
              () -> transport.received(ship, "append", new byte[0]).toCompletableFuture().join())
          .hasMessageContaining("no right to vote");
      assertThatThrownBy(
              () -> transport.call(ship, "vote", new byte[0], 1).toCompletableFuture().join())
          .hasMessageContaining("no right to vote");
      assertThat(heard).containsExactly(nodes.id(1));
    }
  }
}
