// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import static io.rhizome.node.mesh.transport.RelayViews.id;
import static io.rhizome.node.mesh.transport.RelayViews.member;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.CallOptions;
import io.grpc.Status;
import io.netty.channel.ConnectTimeoutException;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.MembershipView;
import io.rhizome.node.GossipMembers;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.paths.PeerPath;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Node 1 chooses paths to node 2, and node 3 can relay. No call starts. */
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

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 3, 4})
  void connectsAgainUpToThreeTimesWhileThePathCarriesOtherBytes(int heard, @TempDir Path dir)
      throws Exception {
    try (GossipMembers nodes = new GossipMembers(dir, 1);
        EventLoops loops = NodeRuntime.system().eventLoops(1);
        ServerSocket peer = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Endpoint address = new Endpoint(peer.getInetAddress().getHostAddress(), peer.getLocalPort());
      MembershipView pair =
          RelayViews.view(member(id(1), "a", ADDRESS), member(id(2), "b", address));
      try (PathDriver driver =
          new PathDriver(
              loops,
              new MeshTls(nodes.identity(0), nodes.enrolled()),
              () -> pair,
              1 << 20,
              TestLinks.none())) {
        CallOptions direct = CallOptions.DEFAULT.withOption(MeshChannels.DIRECT_ONLY, true);
        CallPaths paths =
            new CallPaths(driver, id(2), Lane.REQUESTS, direct, new AttemptPath(), RelayRule.ANY);
        Status timedOut = Status.UNAVAILABLE.withCause(new ConnectTimeoutException());
        PeerConnection other =
            Objects.requireNonNull(
                driver.pool().get(driver.nanos(), PeerPath.direct(id(2), address), Lane.CONTROL));
        var _ = other.channel().getState(true);
        int attempts = 0;

        try (Socket accepted = peer.accept()) {
          for (; attempts < 9 && paths.next(() -> {}) != null; attempts++) {
            if (attempts < heard) {
              sendAByte(accepted, other);
            }
            paths.onFailed(timedOut);
          }
        }

        assertThat(attempts).isEqualTo(1 + Math.min(heard, 3));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void connectsOnceMoreIfAConnectionThatHadWorkedIsReset(boolean worked, @TempDir Path dir)
      throws Exception {
    try (GossipMembers nodes = new GossipMembers(dir, 1);
        EventLoops loops = NodeRuntime.system().eventLoops(1);
        ServerSocket peer = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Endpoint address = new Endpoint(peer.getInetAddress().getHostAddress(), peer.getLocalPort());
      MembershipView pair =
          RelayViews.view(member(id(1), "a", ADDRESS), member(id(2), "b", address));
      try (PathDriver driver =
          new PathDriver(
              loops,
              new MeshTls(nodes.identity(0), nodes.enrolled()),
              () -> pair,
              1 << 20,
              TestLinks.none())) {
        PeerConnection old =
            Objects.requireNonNull(
                driver.pool().get(driver.nanos(), PeerPath.direct(id(2), address), Lane.CONTROL));
        var _ = old.channel().getState(true);
        CallPaths paths =
            new CallPaths(
                driver, id(2), Lane.CONTROL, CallOptions.DEFAULT, new AttemptPath(), RelayRule.ANY);
        int attempts = 0;
        try (Socket accepted = peer.accept()) {
          if (worked) {
            sendAByte(accepted, old);
          }
          for (; attempts < 9 && paths.next(() -> {}) != null; attempts++) {
            paths.onFailed(Status.UNAVAILABLE.withCause(new IOException("Connection reset")));
          }
        }
        assertThat(attempts).isEqualTo(worked ? 2 : 1);
      }
    }
  }

  /** TLS waits for the five bytes of a record's header, so four leave the connection open. */
  private static void sendAByte(Socket accepted, PeerConnection connection) throws IOException {
    long before = connection.readNanos();
    accepted.getOutputStream().write(0);
    await().until(() -> connection.readNanos() != before);
  }
}
