// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads the first bytes of a connection to the mesh port. Leaves TLS to gRPC, and takes a
 * connection with a valid {@link RelayTicket} away from it. Until then, the limits on handshakes
 * apply.
 */
final class TicketReader extends ByteToMessageDecoder {
  private final Function<RelayTicket, @Nullable CircuitEnd> claim;

  /** Creates the handler of one connection. {@code claim} returns null for an unknown ticket. */
  TicketReader(Function<RelayTicket, @Nullable CircuitEnd> claim) {
    this.claim = claim;
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    ChannelPipeline pipeline = context.pipeline();
    if (in.getByte(in.readerIndex()) != RelayTicket.MAGIC >>> 24) {
      pipeline.remove(this);
      return;
    }
    if (in.readableBytes() < Integer.BYTES + RelayTicket.BYTES) {
      return;
    }
    boolean isTicket = in.readInt() == RelayTicket.MAGIC;
    ByteString secret = ByteString.copyFrom(in.readSlice(RelayTicket.BYTES).nioBuffer());
    CircuitEnd end = isTicket ? claim.apply(new RelayTicket(secret)) : null;
    if (end == null) {
      in.skipBytes(in.readableBytes());
      var _ = context.close();
      return;
    }
    while (!(pipeline.last() instanceof TicketReader)) {
      pipeline.removeLast();
    }
    pipeline.addLast(end).remove(this);
  }
}
