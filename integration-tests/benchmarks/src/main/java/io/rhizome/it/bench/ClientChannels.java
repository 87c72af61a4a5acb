// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.epoll.EpollSocketChannel;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;

/** Creates the load clients' channels to public ports on loopback. Thread-safe. */
public final class ClientChannels {
  private static final int MAX_MESSAGE_BYTES = 64 << 20;
  private static final Duration LIMIT = Duration.ofSeconds(20);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

  private ClientChannels() {}

  /** Creates a channel whose calls run on {@code loop} and are never retried. */
  public static ManagedChannel to(int port, EventLoopGroup loop) {
    return NettyChannelBuilder.forAddress(BenchEventLoops.loopback(port))
        .channelType(EpollSocketChannel.class)
        .eventLoopGroup(loop)
        .usePlaintext()
        .directExecutor()
        .disableRetry()
        .maxInboundMessageSize(MAX_MESSAGE_BYTES)
        .build();
  }

  /** Waits until all channels are ready, so that no latency includes connection setup. */
  public static void awaitReady(List<ManagedChannel> channels) {
    Awaitility.await("connections to nodes")
        .atMost(LIMIT)
        .pollInterval(POLL_INTERVAL)
        .until(() ->
            channels.stream()
                .allMatch(channel -> channel.getState(true) == ConnectivityState.READY));
  }
}
