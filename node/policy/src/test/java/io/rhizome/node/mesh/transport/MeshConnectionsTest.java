// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ServerChannel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.Patience;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.mesh.identity.EnrollmentFixtures;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.inbound.ProgressLimit;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Connections without sockets, in virtual time. */
class MeshConnectionsTest {
  private static final int STRANGERS = 64;
  private static final NodeId STRANGER = NodeId.of(new byte[NodeId.BYTES]);

  private final EnrolledMembers nobody = EnrollmentFixtures.of(new Roster(List.of(), List.of()));
  private final MeshConnections connections =
      new MeshConnections(
          nobody,
          peer -> CompletableFuture.completedFuture(null),
          TestLinks.none(),
          System::nanoTime);
  private final Listening socket = connections.watched(new Listening());

  private static final class Listening extends EmbeddedChannel implements ServerChannel {}

  private static final class Accepted extends EmbeddedChannel {
    private final InetSocketAddress peer;

    Accepted(int port) {
      peer = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }

    @Override
    protected SocketAddress remoteAddress0() {
      return peer;
    }
  }

  /** Connects and authenticates a node that is not enrolled. */
  private Accepted connect(int port) {
    Accepted channel = new Accepted(port);
    channel.freezeTime();
    socket.writeInbound(channel);
    connections.identified(null, channel.peer, STRANGER);
    channel.runPendingTasks();
    return channel;
  }

  @Test
  void replacesTheFixedTimeOfAHandshake(@TempDir Path dir) throws Exception {
    CompletableFuture<Map<String, ChannelHandler>> handlers = new CompletableFuture<>();
    var observer =
        new ChannelInboundHandlerAdapter() {
          @Override
          public void channelRead(ChannelHandlerContext context, Object accepted) {
            context.fireChannelRead(accepted);
            ChannelPipeline pipeline = ((Channel) accepted).pipeline();
            context.executor().execute(() -> handlers.complete(pipeline.toMap()));
          }
        };
    Identity self = Identity.loadOrCreate(dir.resolve("node.key"));
    try (EventLoops loops = NodeRuntime.system().eventLoops(1)) {
      Server server =
          NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
              .channelFactory(() -> {
                ServerChannel listening = connections.watched(loops.newServerChannel());
                listening.pipeline().addLast(observer);
                return listening;
              })
              .bossEventLoopGroup(loops.group())
              .workerEventLoopGroup(loops.group())
              .sslContext(new MeshTls(self, nobody).server())
              .build()
              .start();
      try (Socket silent = new Socket()) {
        silent.connect(server.getListenSockets().get(0));

        assertThat(handlers.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS).values())
            .hasAtLeastOneElementOfType(ProgressLimit.class)
            .anyMatch(handler ->
                handler instanceof SslHandler tls && tls.getHandshakeTimeoutMillis() == 0);
      } finally {
        server.shutdownNow();
      }
    }
  }

  @Test
  void limitsTheNumberAndLifetimeOfUnenrolledConnections() {
    List<Accepted> strangers = new ArrayList<>();
    for (int i = 1; i <= STRANGERS; i++) {
      strangers.add(connect(i));
    }
    assertThat(strangers).allMatch(EmbeddedChannel::isOpen);
    assertThat(connect(STRANGERS + 1).isOpen()).isFalse();

    Accepted first = strangers.get(0);
    first.advanceTimeBy(29, TimeUnit.SECONDS);
    first.runScheduledPendingTasks();
    assertThat(first.isOpen()).isTrue();
    first.advanceTimeBy(1, TimeUnit.SECONDS);
    first.runScheduledPendingTasks();
    assertThat(first.isOpen()).isFalse();
    assertThat(connect(STRANGERS + 2).isOpen()).isTrue();
  }
}
