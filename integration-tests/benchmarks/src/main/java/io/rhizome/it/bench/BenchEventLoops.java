// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;

/** Netty event loops and addresses for the proxy and the load clients. */
public final class BenchEventLoops {
  private BenchEventLoops() {}

  /**
   * Creates a group of daemon threads.
   *
   * @throws UnsatisfiedLinkError if epoll is not available
   */
  public static EventLoopGroup epoll(String name, int threads) {
    return new MultiThreadIoEventLoopGroup(
        threads, new DefaultThreadFactory(name, true), EpollIoHandler.newFactory());
  }

  /** Shuts the group down and waits for its threads. Must not be called on one of them. */
  public static void stop(EventLoopGroup group) {
    group.shutdownGracefully(0, 5, TimeUnit.SECONDS).syncUninterruptibly();
  }

  /** Returns a loopback address. Port 0 selects a free port. */
  public static InetSocketAddress loopback(int port) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }
}
