// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.inbound;

import static io.rhizome.node.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ServerChannel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.rhizome.node.Patience;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.inbound.ConnectionLimit.Standing;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A real gRPC server on loopback. */
@Tag("slow")
class ConnectionLimitTest {

  private final EventLoops loops = NodeRuntime.system().eventLoops(1);
  private final CompletableFuture<Channel> accepted = new CompletableFuture<>();
  private final HealthStatusManager health = new HealthStatusManager();
  private final List<Server> servers = new ArrayList<>();

  private SocketAddress listen(Duration silence) throws IOException {
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .channelFactory(() ->
                observed(
                    new ConnectionLimit(2, Duration.ofSeconds(1), loops)
                        .onGrpc(loops.newServerChannel(), silence)))
            .bossEventLoopGroup(loops.group())
            .workerEventLoopGroup(loops.group())
            .addService(health.getHealthService())
            .build()
            .start();
    servers.add(server);
    return server.getListenSockets().get(0);
  }

  private ServerChannel observed(ServerChannel listening) {
    listening
        .pipeline()
        .addLast(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object channel) {
                context.fireChannelRead(channel);
                accepted.complete((Channel) channel);
              }
            });
    return listening;
  }

  @AfterEach
  void stop() {
    servers.forEach(Server::shutdownNow);
    loops.close();
  }

  @Test
  void closesAClientThatNeverBeginsItsHandshake() throws Exception {
    try (Socket silent = new Socket()) {
      silent.connect(listen(Duration.ofSeconds(1)));

      Channel connection = accepted.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);

      assertThat(connection.closeFuture().await(Patience.LIMIT.toMillis())).isTrue();
    }
  }

  @Test
  void stopsAcceptingAtTheLimitUntilAConnectionEnds() {
    EmbeddedChannel port =
        new ConnectionLimit(4, Duration.ofSeconds(10), loops).on(new EmbeddedChannel());
    List<EmbeddedChannel> open = Stream.generate(EmbeddedChannel::new).limit(6).toList();
    open.forEach(port::writeInbound);

    assertThat(open.stream().map(ConnectionLimit::standing).skip(3))
        .containsExactly(Standing.KEPT, Standing.SPARE, Standing.EXCESS);
    assertThat(port.config().isAutoRead()).isFalse();

    ConnectionLimit.takeOver(open.get(4));
    port.advanceTimeBy(10, TimeUnit.SECONDS);
    port.runScheduledPendingTasks();
    port.runPendingTasks();

    assertThat(open.stream().map(Channel::isOpen).skip(3)).containsExactly(true, true, false);
    assertThat(port.config().isAutoRead()).isTrue();
  }

  @Test
  void givesABusyLoopNoFurtherConnectionsAndClosesThoseThatWaitWithThePort() {
    EmbeddedChannel port =
        new ConnectionLimit(100, Patience.LIMIT, loops).on(new EmbeddedChannel());
    List<EmbeddedChannel> open = Stream.generate(EmbeddedChannel::new).limit(60).toList();
    port.freezeTime();
    open.forEach(port::writeInbound);
    assertThat(port.inboundMessages()).hasSize(ConnectionLimit.SET_UPS_A_TURN);

    open.get(0).runPendingTasks();
    port.runPendingTasks();
    assertThat(port.inboundMessages()).hasSizeGreaterThan(ConnectionLimit.SET_UPS_A_TURN);

    port.advanceTimeBy(1, TimeUnit.SECONDS);
    port.runPendingTasks();
    int taken = port.inboundMessages().size();
    assertThat(taken)
        .as("a stalled loop loses its turns")
        .isBetween(2 * ConnectionLimit.SET_UPS_A_TURN, open.size() - 1);

    port.close().syncUninterruptibly();
    assertThat(open).filteredOn(Channel::isOpen).hasSize(taken);
  }

  @Test
  void closesAConnectionThatWasHandedBackOnlyAfterAWholeIdleTime() {
    EmbeddedChannel connection = spareConnections().get(0);
    for (int request = 0; request < 3; request++) {
      ConnectionLimit.takeOver(connection);
      ConnectionLimit.handBack(connection);
      connection.advanceTimeBy(ConnectionLimit.SHORT_LIFE.toSeconds() - 1, TimeUnit.SECONDS);
      connection.runScheduledPendingTasks();
      assertThat(connection.isOpen()).isTrue();
    }

    connection.advanceTimeBy(1, TimeUnit.SECONDS);
    connection.runScheduledPendingTasks();

    assertThat(connection.isOpen()).isFalse();
  }

  @Test
  void keepsHalfOfTheSpareConnectionsFromIdleClients() {
    List<EmbeddedChannel> spare = spareConnections();
    for (EmbeddedChannel connection : spare) {
      ConnectionLimit.takeOver(connection);
      ConnectionLimit.handBack(connection);
      connection.advanceTimeBy(ConnectionLimit.CROWDED_IDLE_TIME.toNanos(), TimeUnit.NANOSECONDS);
      connection.runScheduledPendingTasks();
    }

    assertThat(spare).map(Channel::isOpen).containsExactly(true, false);
  }

  /** Returns both spare connections of a port that keeps eight. */
  private List<EmbeddedChannel> spareConnections() {
    EmbeddedChannel port =
        new ConnectionLimit(8, ConnectionLimit.SHORT_LIFE, loops).on(new EmbeddedChannel());
    port.freezeTime();
    List<EmbeddedChannel> open = Stream.generate(EmbeddedChannel::new).limit(10).toList();
    for (EmbeddedChannel connection : open) {
      connection.freezeTime();
      port.writeInbound(connection);
      connection.runPendingTasks();
      port.runPendingTasks();
    }
    return open.subList(8, 10);
  }

  @Test
  void aCallOutlivesAConnectionThatIsNotKept() throws Exception {
    SocketAddress address = listen(Patience.LIMIT);
    ManagedChannel client = NettyChannelBuilder.forAddress(address).usePlaintext().build();
    try (Socket first = new Socket();
        Socket second = new Socket()) {
      first.connect(address);
      second.connect(address);
      Iterator<HealthCheckResponse> states =
          HealthGrpc.newBlockingStub(client)
              .withWaitForReady()
              .withDeadlineAfter(Patience.LIMIT_SECONDS, TimeUnit.SECONDS)
              .watch(HealthCheckRequest.getDefaultInstance());
      assertThat(states.next().getStatus()).isEqualTo(ServingStatus.SERVING);

      await().atMost(Patience.LIMIT).until(() -> client.getState(false) == ConnectivityState.IDLE);
      health.setStatus("", ServingStatus.NOT_SERVING);

      assertThat(states.next().getStatus()).isEqualTo(ServingStatus.NOT_SERVING);
    } finally {
      client.shutdownNow();
    }
  }

  @Test
  void liftsTheLimitAfterTheHandshake() throws Exception {
    ManagedChannel client =
        NettyChannelBuilder.forAddress(listen(Patience.LIMIT)).usePlaintext().build();
    try {
      await().until(() -> client.getState(true) == ConnectivityState.READY);
      Channel connection = accepted.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);

      await().until(() -> connection.pipeline().get(ProgressLimit.class) == null);

      assertThat(connection.isOpen()).isTrue();
    } finally {
      client.shutdownNow();
    }
  }
}
