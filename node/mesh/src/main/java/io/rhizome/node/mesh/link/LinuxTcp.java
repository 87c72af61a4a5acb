// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.unix.IntegerUnixChannelOption;
import java.util.concurrent.TimeUnit;

/** The measurements and options of a TCP connection that only Linux offers. */
public final class LinuxTcp {
  /** A packet that TCP had to send again so often in a row was hardly lost by chance. */
  private static final int TROUBLE_RETRANSMITS = 2;

  /** The option 44 of the level 6, which is TCP. Linux has it from 6.15 on. */
  private static final IntegerUnixChannelOption MAX_RETRANSMISSION_PAUSE =
      new IntegerUnixChannelOption("TCP_RTO_MAX_MS", 6, 44);

  private static final long LEAST_LIMIT_SECONDS = 8;
  private static final long KERNEL_LIMIT_SECONDS = 120;

  private LinuxTcp() {}

  /** Returns the smoothed round trip; 0 if the system does not tell it. */
  public static long rttNanos(Channel channel) {
    try {
      return channel instanceof EpollSocketChannel socket
          ? TimeUnit.MICROSECONDS.toNanos(socket.tcpInfo().rtt())
          : 0;
    } catch (ChannelException e) {
      return 0; // The socket has closed, or an emulated kernel lacks TCP_INFO.
    }
  }

  /** Asks the kernel. Unlike a time-out, this does not depend on the peer's load. */
  public static boolean losesPackets(Channel channel) {
    try {
      return channel instanceof EpollSocketChannel socket
          && socket.tcpInfo().retransmits() >= TROUBLE_RETRANSMITS;
    } catch (ChannelException e) {
      return false; // The socket has closed.
    }
  }

  /** Returns a limit for the pause that lets no packet be repeated while it waits in a queue. */
  static int pauseLimitSeconds(LinkProfile link) {
    long seconds = TimeUnit.NANOSECONDS.toSeconds(2 * link.rttNanos());
    return (int) Math.min(KERNEL_LIMIT_SECONDS, Math.max(LEAST_LIMIT_SECONDS, seconds));
  }

  /**
   * Bounds the pause before a retransmission, if the system can. The pause doubles with each loss,
   * so two losses on a full thin link would silence a connection for 30 s.
   */
  static void limitRetransmissionPause(Channel channel, int seconds) {
    try {
      if (channel instanceof EpollSocketChannel socket) {
        socket.config().setOption(MAX_RETRANSMISSION_PAUSE, seconds * 1_000);
      }
    } catch (ChannelException e) {
      // An older kernel keeps its own limit of two minutes.
    }
  }
}
