// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.ArrayDeque;
import java.util.Queue;

/**
 * Drives the {@link SendWindow} of one HTTP/2 connection. Data beyond the window stays in Netty's
 * flow controller, which serves the streams in turn, so a short message overtakes a long one.
 * Confined to the connection's event loop.
 *
 * <p>A marker is an empty SETTINGS frame. Every HTTP/2 peer acknowledges those in order, so the
 * peer and the relays need not know of the window. gRPC reserves real pings for itself.
 */
final class PacedFlowController implements Http2RemoteFlowController {
  private final ChannelHandlerContext http;
  private final Http2ConnectionHandler handler;
  private final Http2RemoteFlowController netty;
  private final SendWindow window;

  /** The settings that await their acknowledgement, also those that gRPC has sent. */
  private final Queue<Purpose> unacknowledged = new ArrayDeque<>();

  private long newBytes;
  private boolean writing;

  private enum Purpose {
    MARKER,
    OTHER
  }

  private PacedFlowController(ChannelHandlerContext http) {
    this.http = http;
    handler = (Http2ConnectionHandler) http.handler();
    netty = handler.connection().remote().flowController();
    window = new SendWindow(nanos());
  }

  /**
   * Returns the controller of an HTTP/2 handler. The first call installs it, and must come before a
   * client's handler reads anything.
   */
  static PacedFlowController of(ChannelHandlerContext http) {
    Http2ConnectionHandler handler = (Http2ConnectionHandler) http.handler();
    if (handler.encoder().flowController() instanceof PacedFlowController installed) {
      return installed;
    }
    PacedFlowController paced = new PacedFlowController(http);
    // A client may send data before its first settings are acknowledged. A server has no call yet.
    if (!handler.connection().isServer()) {
      paced.unacknowledged.add(Purpose.OTHER);
    }
    handler.connection().remote().flowController(paced);
    handler.decoder().frameListener(paced.new AcknowledgementListener());
    return paced;
  }

  private final class AcknowledgementListener extends Http2FrameListenerDecorator {
    AcknowledgementListener() {
      super(handler.decoder().frameListener());
    }

    @Override
    public void onSettingsAckRead(ChannelHandlerContext context) throws Http2Exception {
      // The handler flushes after each read, which uses the new room.
      if (unacknowledged.poll() == Purpose.MARKER) {
        window.onAcknowledged(nanos());
      }
      super.onSettingsAckRead(context);
    }

    /**
     * gRPC may enlarge its receive window now, which takes a SETTINGS frame. If its acknowledgement
     * counted for a marker, the round trip would seem short, and a far path would stay nearly idle.
     */
    @Override
    public void onPingAckRead(ChannelHandlerContext context, long data) throws Http2Exception {
      int before = handler.decoder().flowController().initialWindowSize();
      super.onPingAckRead(context, data);
      if (handler.decoder().flowController().initialWindowSize() != before) {
        unacknowledged.add(Purpose.OTHER);
      }
    }
  }

  /** Makes the peer send some bytes. */
  void ping() {
    sendSettings(Purpose.OTHER);
    http.flush();
  }

  private void sendSettings(Purpose purpose) {
    unacknowledged.add(purpose);
    var _ = handler.encoder().writeSettings(http, new Http2Settings(), http.newPromise());
  }

  private long nanos() {
    return http.executor().ticker().nanoTime();
  }

  @Override
  public void addFlowControlled(Http2Stream stream, FlowControlled payload) {
    newBytes += payload.size();
    netty.addFlowControlled(stream, payload);
  }

  @Override
  public void writePendingBytes() throws Http2Exception {
    if (writing) {
      return; // A write has changed the channel's writability, and that flushes.
    }
    writing = true;
    try {
      long nowNanos = nanos();
      if (window.beginWriting(nowNanos, newBytes)) {
        sendSettings(Purpose.MARKER);
        // In one TLS record with the data, the marker would measure that data's time on the link.
        http.flush();
      }
      newBytes = 0;
      while (window.onWritten(nowNanos, writeAtMost(window.roomBytes(nowNanos)))) {
        sendSettings(Purpose.MARKER);
      }
    } finally {
      writing = false;
    }
  }

  /** Hides the rest of the peer's window from Netty while it writes. Returns the written bytes. */
  private int writeAtMost(int bytes) throws Http2Exception {
    Http2Stream connection = handler.connection().connectionStream();
    int granted = netty.windowSize(connection);
    int hidden = Math.max(0, granted - bytes);
    netty.incrementWindowSize(connection, -hidden);
    try {
      netty.writePendingBytes();
    } finally {
      netty.incrementWindowSize(connection, hidden);
    }
    return granted - netty.windowSize(connection);
  }

  @Override
  public ChannelHandlerContext channelHandlerContext() {
    return netty.channelHandlerContext();
  }

  @Override
  public void channelHandlerContext(ChannelHandlerContext context) throws Http2Exception {
    netty.channelHandlerContext(context);
  }

  @Override
  public boolean hasFlowControlled(Http2Stream stream) {
    return netty.hasFlowControlled(stream);
  }

  @Override
  public void listener(Listener listener) {
    netty.listener(listener);
  }

  @Override
  public boolean isWritable(Http2Stream stream) {
    return netty.isWritable(stream);
  }

  @Override
  public void channelWritabilityChanged() throws Http2Exception {
    netty.channelWritabilityChanged();
  }

  @Override
  public void updateDependencyTree(int child, int parent, short weight, boolean exclusive) {
    netty.updateDependencyTree(child, parent, weight, exclusive);
  }

  @Override
  public void initialWindowSize(int bytes) throws Http2Exception {
    netty.initialWindowSize(bytes);
  }

  @Override
  public int initialWindowSize() {
    return netty.initialWindowSize();
  }

  @Override
  public int windowSize(Http2Stream stream) {
    return netty.windowSize(stream);
  }

  @Override
  public void incrementWindowSize(Http2Stream stream, int delta) throws Http2Exception {
    netty.incrementWindowSize(stream, delta);
  }
}
