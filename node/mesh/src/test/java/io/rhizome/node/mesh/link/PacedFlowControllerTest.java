// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionEncoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import io.netty.handler.codec.http2.Http2Settings;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Connects two HTTP/2 ends in memory. Only the client is paced, as beside a node of 0.6. */
final class PacedFlowControllerTest {
  private static final int LARGE_BYTES = 1 << 20;

  private int receivedBytes;

  /** The bytes of all streams that had arrived when each stream ended. */
  private final Map<Integer, Integer> ends = new LinkedHashMap<>();

  private final EmbeddedChannel server = http2(true);
  private final EmbeddedChannel client = http2(false);
  private final ChannelHandlerContext http =
      client.pipeline().context(Http2ConnectionHandler.class);
  private final PacedFlowController paced;

  PacedFlowControllerTest() {
    client.freezeTime();
    paced = PacedFlowController.of(http);
  }

  private EmbeddedChannel http2(boolean isServer) {
    Http2FrameAdapter listener =
        new Http2FrameAdapter() {
          @Override
          public int onDataRead(
              ChannelHandlerContext context, int stream, ByteBuf data, int padding, boolean last) {
            receivedBytes += data.readableBytes();
            if (last) {
              ends.put(stream, receivedBytes);
            }
            return data.readableBytes();
          }

          // Enlarges the receive window as gRPC does.
          @Override
          public void onPingAckRead(ChannelHandlerContext context, long data)
              throws Http2Exception {
            Http2ConnectionHandler handler = (Http2ConnectionHandler) context.handler();
            handler.decoder().flowController().initialWindowSize(LARGE_BYTES);
            Http2Settings settings = new Http2Settings().initialWindowSize(LARGE_BYTES);
            var _ =
                handler
                    .encoder()
                    .frameWriter()
                    .writeSettings(context, settings, context.newPromise());
          }
        };
    return new EmbeddedChannel(
        new Http2ConnectionHandlerBuilder().server(isServer).frameListener(listener).build());
  }

  private void send(int stream, int bytes) {
    Http2ConnectionEncoder encoder = ((Http2ConnectionHandler) http.handler()).encoder();
    var _ =
        encoder.writeHeaders(http, stream, new DefaultHttp2Headers(), 0, false, http.newPromise());
    ByteBuf data = Unpooled.wrappedBuffer(new byte[bytes]);
    var unusedToo = encoder.writeData(http, stream, data, 0, true, http.newPromise());
    client.flush();
  }

  private static void carry(EmbeddedChannel from, EmbeddedChannel to) {
    from.flush();
    Object[] all = from.outboundMessages().toArray();
    from.outboundMessages().clear();
    to.writeInbound(all);
  }

  private void runRoundTrips(int count) {
    for (int i = 0; i < count; i++) {
      carry(client, server);
      client.advanceTimeBy(200, TimeUnit.MILLISECONDS);
      carry(server, client);
    }
  }

  @Test
  void aShortMessageOvertakesALongOneAndBothArriveWhole() {
    send(1, LARGE_BYTES);
    send(3, 100);
    runRoundTrips(100);

    assertThat(ends.keySet()).containsExactly(3, 1);
    assertThat(ends.get(3)).isLessThan(2 * SendWindow.FIRST_BYTES);
    assertThat(ends.get(1)).isEqualTo(LARGE_BYTES + 100);
  }

  @Test
  void theMarkerThatMeasuresThePathIsFlushedBeforeAnyData() {
    runRoundTrips(1);
    client.advanceTimeBy(1, TimeUnit.SECONDS);
    List<Long> flushedBytes = new ArrayList<>();
    client
        .pipeline()
        .addFirst(
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void flush(ChannelHandlerContext context) {
                flushedBytes.add(client.unsafe().outboundBuffer().totalPendingWriteBytes());
                context.flush();
              }
            });

    send(1, LARGE_BYTES);

    assertThat(flushedBytes.getFirst()).isBetween(1L, (long) SendWindow.MIN_PIECE_BYTES);
  }

  @Test
  void theAnswersToTheFirstSettingsAndToPingsMakeNoRoom() {
    for (int i = 0; i < 5; i++) {
      paced.ping();
    }
    carry(client, server);
    send(1, LARGE_BYTES);
    carry(server, client);
    carry(client, server);

    assertThat(receivedBytes).isEqualTo(SendWindow.FIRST_BYTES);
  }

  @Test
  void theAnswerToTheSettingsOfGrpcIsNotTakenForARoundTrip() {
    Http2ConnectionEncoder encoder = ((Http2ConnectionHandler) http.handler()).encoder();
    var _ = encoder.writePing(http, false, 1, http.newPromise());
    runRoundTrips(1);
    carry(client, server);
    send(1, LARGE_BYTES);
    carry(server, client);
    runRoundTrips(10);

    assertThat(receivedBytes).as("the window has grown").isGreaterThan(20 * SendWindow.FIRST_BYTES);
  }
}
