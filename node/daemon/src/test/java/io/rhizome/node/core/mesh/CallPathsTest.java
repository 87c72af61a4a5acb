// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.mesh;

import static io.rhizome.node.core.mesh.RelayViews.id;
import static io.rhizome.node.core.mesh.RelayViews.member;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.Status;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.MembershipView;
import io.rhizome.node.GossipMembers;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.core.identity.MeshTls;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Node 1 chooses paths to node 2, and node 3 can relay. No call starts, so nothing connects. */
class CallPathsTest {
  private static final Endpoint ADDRESS = new Endpoint("127.0.0.1", 1);

  private final MembershipView view =
      RelayViews.view(
          member(id(1), "a", ADDRESS), member(id(2), "b", ADDRESS), member(id(3), "c", ADDRESS));

  @Test
  void returnsOnceToThePathThatItLeftIfTheDetourFails(@TempDir Path dir) throws Exception {
    try (GossipMembers nodes = new GossipMembers(dir, 1);
        EventLoops loops = NodeRuntime.system().eventLoops(1);
        PathDriver driver =
            new PathDriver(
                loops,
                new MeshTls(nodes.identity(0), nodes.enrolled()),
                () -> view,
                1 << 20,
                TestLinks.none())) {
      CallPaths paths =
          new CallPaths(
              driver, id(2), Lane.REQUESTS, CallOptions.DEFAULT, new AttemptPath(), RelayRule.ANY);
      assertThat(paths.next(() -> {})).isNotNull();
      driver.onSilent(PeerPath.direct(id(2), ADDRESS));
      driver.table().onAnswered(driver.nanos(), PeerPath.through(id(2), id(3)), driver.nanos());
      assertThat(paths.offerBetterPath()).isTrue();
      assertThat(paths.next(() -> {})).isNotNull();

      paths.onFailed(Status.UNAVAILABLE);
      assertThat(paths.next(() -> {})).as("the direct path").isNotNull();

      paths.onFailed(Status.UNAVAILABLE);
      assertThat(paths.next(() -> {})).isNull();
    }
  }
}
