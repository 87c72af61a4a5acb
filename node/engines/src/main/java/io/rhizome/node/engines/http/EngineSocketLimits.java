// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.http;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.socket.nio.NioChannelOption;
import java.net.SocketOption;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import jdk.net.ExtendedSocketOptions;
import org.jspecify.annotations.Nullable;

/**
 * Makes the kernel end a connection to an engine that broke without notice, as when a machine gets
 * a new address. The engine still answers on new connections then, so nothing else would free the
 * request's slot. Confined to the connection's event loop.
 */
final class EngineSocketLimits {
  /**
   * The time for which a request may stay unacknowledged. An idle connection may lead to a machine
   * that has gone, and Linux would repeat the request for a quarter of an hour.
   */
  private static final int SEND_SECONDS = 7;

  private static final int FIRST_PROBE_SECONDS = 10;
  private static final int PROBE_INTERVAL_SECONDS = 5;
  private static final int PROBES = 4;

  private final Channel channel;
  private final boolean loopback;
  private @Nullable Future<?> extension;

  EngineSocketLimits(Channel channel, boolean loopback) {
    this.channel = channel;
    this.loopback = loopback;
    setTimeout(SEND_SECONDS);
    if (!loopback) {
      set(EpollChannelOption.TCP_KEEPIDLE, ExtendedSocketOptions.TCP_KEEPIDLE, FIRST_PROBE_SECONDS);
      set(
          EpollChannelOption.TCP_KEEPINTVL,
          ExtendedSocketOptions.TCP_KEEPINTERVAL,
          PROBE_INTERVAL_SECONDS);
      set(EpollChannelOption.TCP_KEEPCNT, ExtendedSocketOptions.TCP_KEEPCOUNT, PROBES);
      trySet(ChannelOption.SO_KEEPALIVE, true);
    }
  }

  /**
   * Linux applies the time-out of sending to probes too, so one lost probe would end a long answer.
   * The time-out is therefore extended before the first probe.
   */
  void onRequest() {
    if (!loopback) {
      Runnable extend = () -> setTimeout(FIRST_PROBE_SECONDS + PROBES * PROBE_INTERVAL_SECONDS);
      extension = channel.eventLoop().schedule(extend, SEND_SECONDS + 1, TimeUnit.SECONDS);
    }
  }

  /** Call when the response or the connection has ended. */
  void onEnd() {
    if (extension != null && !extension.cancel(false)) {
      setTimeout(SEND_SECONDS);
    }
    extension = null;
  }

  /** A transport other than epoll ignores this option. */
  private void setTimeout(int seconds) {
    trySet(EpollChannelOption.TCP_USER_TIMEOUT, seconds * 1_000);
  }

  private void set(ChannelOption<Integer> epoll, SocketOption<Integer> nio, int value) {
    if (!trySet(epoll, value)) {
      trySet(NioChannelOption.of(nio), value);
    }
  }

  /** A socket that is already broken may refuse options. Its next read or write reports that. */
  private <T> boolean trySet(ChannelOption<T> option, T value) {
    try {
      return channel.isOpen() && channel.config().setOption(option, value);
    } catch (ChannelException e) {
      return false;
    }
  }
}
