// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.mesh.inbound;

import static io.rhizome.node.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ServerChannel;
import io.rhizome.node.Patience;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A real gRPC server on loopback. */
@Tag("slow")
class ConnectionLimitTest {

  private final EventLoops loops = NodeRuntime.system().eventLoops(1);
  private final CompletableFuture<Channel> accepted = new CompletableFuture<>();
  private final List<Server> servers = new ArrayList<>();

  private SocketAddress listen(Duration silence) throws IOException {
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .channelFactory(
                () -> observed(new ConnectionLimit(1, silence).on(loops.newServerChannel())))
            .bossEventLoopGroup(loops.group())
            .workerEventLoopGroup(loops.group())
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
