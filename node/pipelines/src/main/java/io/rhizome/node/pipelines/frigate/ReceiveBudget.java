// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.frigate;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import zmq.Msg;
import zmq.msg.MsgAllocator;

/**
 * Bounds the memory of received parts that nobody has read. ZeroMQ limits the size of a part, but
 * neither the parts of a message nor the connections. Thread-safe.
 *
 * <p>An allocator cannot refuse. Beyond the budget, parts therefore share one buffer, and the
 * socket's owner must discard them and close the socket.
 */
final class ReceiveBudget implements MsgAllocator {
  /** The largest part: 1,280 by 1,280 pixels as bytes, or 800 by 800 as floats, fit. */
  static final int MAX_PART_BYTES = 8 << 20;

  private static final long MAX_UNREAD_BYTES = 4L * MAX_PART_BYTES;

  /** The objects around a part take about this much, so empty parts count too. */
  private static final int OVERHEAD_BYTES = 256;

  private long unreadBytes;
  private @Nullable ByteBuffer discarded;

  @Override
  public synchronized Msg allocate(int size) {
    unreadBytes += size + OVERHEAD_BYTES;
    if (discarded == null && unreadBytes > MAX_UNREAD_BYTES) {
      discarded = ByteBuffer.allocate(MAX_PART_BYTES);
    }
    return discarded == null ? new Msg(size) : new Msg(discarded.slice(0, size));
  }

  synchronized void onRead(byte[] part) {
    unreadBytes -= part.length + OVERHEAD_BYTES;
  }

  synchronized boolean isExceeded() {
    return discarded != null;
  }
}
