// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.LastHttpContent;
import org.junit.jupiter.api.Test;

class WriteBatcherTest {
  private int flushes;

  /** A connection whose client reads nothing. */
  private final EmbeddedChannel channel =
      new EmbeddedChannel(
          new ChannelOutboundHandlerAdapter() {
            @Override
            public void write(ChannelHandlerContext context, Object part, ChannelPromise promise) {}

            @Override
            public void flush(ChannelHandlerContext context) {
              flushes++;
            }
          },
          new ChannelOutboundHandlerAdapter());

  WriteBatcherTest() {
    channel.pipeline().addLast(new WriteBatcher(channel.pipeline().lastContext()));
  }

  private ChannelFuture send(int bytes) {
    return channel
        .pipeline()
        .writeAndFlush(new DefaultHttpContent(Unpooled.wrappedBuffer(new byte[bytes])));
  }

  @Test
  void flushesThePartsOfOneRoundTogether() {
    assertThat(send(10).isSuccess()).isTrue();
    assertThat(send(20).isSuccess()).isTrue();
    assertThat(channel.pipeline().writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT).isDone())
        .isFalse();

    channel.runPendingTasks();

    assertThat(flushes).isEqualTo(1);
  }

  @Test
  void flushesChunksAsSoonAsAnotherConnectionGetsOne() {
    WriteBatcher own = channel.pipeline().get(WriteBatcher.class);
    EmbeddedChannel other = new EmbeddedChannel(new ChannelOutboundHandlerAdapter());
    var unused = own.writeChunk(new byte[1]);
    unused = own.writeChunk(new byte[1]);
    assertThat(flushes).isZero();

    unused = new WriteBatcher(other.pipeline().lastContext()).writeChunk(new byte[1]);
    assertThat(flushes).isEqualTo(1);

    channel.runPendingTasks();
    assertThat(other.outboundMessages()).hasSize(1);
    other.finishAndReleaseAll();
  }

  @Test
  void stopsTheAnswerOfAClientThatReadsNothing() {
    assertThat(send(WriteBatcher.MAX_UNCONFIRMED_BYTES).isSuccess()).isTrue();
    assertThat(send(1).isDone()).isFalse();
  }

  @Test
  void flushesConfirmedPartsBeforeItCloses() {
    var unused =
        channel.pipeline().write(new DefaultHttpContent(Unpooled.wrappedBuffer(new byte[1])));

    unused = channel.close();

    assertThat(flushes).isEqualTo(1);
  }
}
