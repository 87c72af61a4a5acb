// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.epoll.EpollTcpInfo;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Samples the round-trip time and the rate of a link from the bytes that one connection receives.
 * On Linux the kernel supplies the times, so they do not include this process's waits for the CPU.
 */
public final class LinkSampler extends ChannelInboundHandlerAdapter {
  private static final long RTT_PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The kernel's clock is too coarse to time fewer bytes. */
  private static final int MIN_SAMPLE_BYTES = 1_000;

  private final LinkEstimate estimate;
  private final LongSupplier nanoTime;
  private final TlsRecords records = new TlsRecords();
  private long minRttNanos;
  private long nextRttNanos;

  /** The bytes since the last sample, and the time at which the byte before them arrived. */
  private int bytes;

  private long sinceNanos;

  /** The bytes that the open record lacked at that time; 0 if none was open. */
  private int awaitedBytes;

  public LinkSampler(LinkEstimate estimate, LongSupplier nanoTime) {
    this.estimate = estimate;
    this.nanoTime = nanoTime;
    this.nextRttNanos = nanoTime.getAsLong();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof ByteBuf read) {
      records.onBytes(read);
      bytes += read.readableBytes();
    }
    context.fireChannelRead(message);
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    long now = nanoTime.getAsLong();
    boolean inRecord = awaitedBytes > 0 || records.missingBytes() > 0;
    if (bytes > 0) {
      boolean timed = inRecord || now - nextRttNanos >= 0;
      sampleRate(timed ? readKernel(context.channel(), now) : now);
    }
    context.fireChannelReadComplete();
  }

  private void sampleRate(long arrivedNanos) {
    if (awaitedBytes > bytes && bytes < MIN_SAMPLE_BYTES) {
      return;
    }
    if (awaitedBytes == 0 && bytes > LinkEstimate.TRICKLE_BYTES) {
      estimate.onArrival(arrivedNanos, bytes, 0, minRttNanos);
    } else if (awaitedBytes > 0 && bytes >= MIN_SAMPLE_BYTES) {
      // The peer may have paused before a further record, unless it filled this packet with it.
      if (bytes <= awaitedBytes || records.missingBytes() > 0) {
        estimate.onArrival(arrivedNanos, bytes, arrivedNanos - sinceNanos, minRttNanos);
      }
    }
    bytes = 0;
    sinceNanos = arrivedNanos;
    awaitedBytes = records.missingBytes();
  }

  /** Samples the round trip if that is due. Returns the time at which the last byte arrived. */
  private long readKernel(Channel channel, long nowNanos) {
    if (!(channel instanceof EpollSocketChannel socket)) {
      return nowNanos;
    }
    EpollTcpInfo tcp;
    try {
      tcp = socket.tcpInfo();
    } catch (ChannelException e) {
      return nowNanos; // The socket has closed.
    }
    long rttNanos = TimeUnit.MICROSECONDS.toNanos(tcp.rtt());
    if (rttNanos > 0 && nowNanos - nextRttNanos >= 0) {
      nextRttNanos = nowNanos + RTT_PERIOD_NANOS;
      minRttNanos = minRttNanos == 0 ? rttNanos : Math.min(minRttNanos, rttNanos);
      estimate.onRoundTrip(rttNanos, TimeUnit.MICROSECONDS.toNanos(tcp.rttvar()));
    }
    return nowNanos - TimeUnit.MILLISECONDS.toNanos(tcp.lastDataRecv());
  }
}
