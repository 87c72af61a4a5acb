// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.inbound;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayList;
import java.util.List;

/**
 * Holds back what a connection receives until the handler is removed. Closes it if that is much.
 */
public final class HeldReads extends ChannelInboundHandlerAdapter {
  /** Above the flow-control window of the mesh port, for sockets that read on regardless. */
  private static final int MAX_BYTES = 2 << 20;

  private final List<Object> held = new ArrayList<>();
  private long heldBytes;

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    held.add(message);
    heldBytes += message instanceof ByteBuf bytes ? bytes.capacity() : 0;
    // The socket's own buffer takes the rest.
    context.channel().config().setAutoRead(false);
    if (heldBytes > MAX_BYTES) {
      var _ = context.close();
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    // The handlers behind this one would ask for more.
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    if (context.channel().isActive()) {
      held.forEach(context::fireChannelRead);
      context.fireChannelReadComplete();
      context.channel().config().setAutoRead(true);
    } else {
      held.forEach(ReferenceCountUtil::release);
    }
    held.clear();
  }
}
