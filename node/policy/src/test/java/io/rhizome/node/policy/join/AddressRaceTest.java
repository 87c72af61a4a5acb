// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.join;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class AddressRaceTest {
  private static final InetSocketAddress ANY_PORT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

  @Test
  void aLaterAddressWinsWhileTheFirstIsSilent() throws IOException {
    Server server = NettyServerBuilder.forAddress(ANY_PORT).build().start();
    try (ServerSocket silent = new ServerSocket()) {
      silent.bind(ANY_PORT);

      assertThat(race(silent.getLocalSocketAddress(), server.getListenSockets().get(0))).isOne();
    } finally {
      server.shutdownNow();
    }
  }

  @Test
  void endsWithTheFirstAddressIfAllRefuse() throws IOException {
    try (Socket refusing = new Socket()) {
      refusing.bind(ANY_PORT);

      assertThat(race(refusing.getLocalSocketAddress(), refusing.getLocalSocketAddress())).isZero();
    }
  }

  private static int race(SocketAddress... addresses) {
    ScheduledExecutorService timers = Executors.newSingleThreadScheduledExecutor();
    List<ManagedChannel> channels =
        Stream.of(addresses)
            .map(address -> NettyChannelBuilder.forAddress(address).usePlaintext().build())
            .toList();
    try {
      return AddressRace.run(channels, timers);
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
      timers.shutdownNow();
    }
  }
}
