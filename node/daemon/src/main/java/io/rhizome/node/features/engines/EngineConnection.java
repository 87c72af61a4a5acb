// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.engines;

import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One HTTP/1.1 connection to an engine, behind Netty's codec. It carries one request at a time, and
 * waits among the idle connections in between. Confined to its event loop.
 */
final class EngineConnection extends ChannelInboundHandlerAdapter {
  private static final Logger log = LoggerFactory.getLogger(EngineConnection.class);

  /**
   * Less than the five seconds after which common engines close an idle connection, so that no
   * request meets one that is just being closed.
   */
  private static final long IDLE_SECONDS = 2;

  private final Channel channel;
  private final EngineAddress engine;
  private final IdleConnections idle;
  private @Nullable Future<?> idleTimer;
  private @Nullable Receiver receiver;

  /** The final head of the current response; null until it has come. */
  private @Nullable HttpResponse head;

  private boolean written;

  /**
   * Receives one response, on the event loop. The last call is one of {@link #onEnd}, {@link
   * #onUnsent} and {@link #onBroken}. The connection is not the receiver's any more from then on.
   */
  interface Receiver {
    /**
     * The request has a connection, or a new one. Returns false if it is not to be sent any more.
     */
    boolean onConnected(EngineConnection connection);

    void onHead(HttpResponse head);

    /** The next bytes of the body: at least one, and of one HTTP chunk at most. */
    void onBytes(byte[] bytes);

    void onEnd();

    /** The engine did not get the whole request. */
    void onUnsent(Throwable cause);

    /** The connection closed before the end of the response, or the response was not HTTP. */
    void onBroken();
  }

  EngineConnection(Channel channel, EngineAddress engine, IdleConnections idle) {
    this.engine = engine;
    this.channel = channel;
    this.idle = idle;
  }

  boolean isOpen() {
    return channel.isActive();
  }

  /** Sends a request. The caller has taken this connection from the idle ones, or opened it. */
  void send(FullHttpRequest request, Receiver next) {
    stopIdleTimer();
    if (!next.onConnected(this)) {
      close();
      return;
    }
    receiver = next;
    written = false;
    var unused = channel.writeAndFlush(request).addListener(this::onWritten);
  }

  private void onWritten(Future<?> write) {
    Receiver current = receiver;
    written = write.isSuccess();
    if (!written && current != null && head == null) {
      close();
      current.onUnsent(write.cause());
    }
  }

  /** Stops or resumes reading. The rest of the bytes that were read already still arrives. */
  void setReading(boolean reading) {
    channel.config().setAutoRead(reading);
  }

  /** Ends the request without a further call of its receiver: HTTP/1 has no other way to cancel. */
  void close() {
    receiver = null;
    var unused = channel.close();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    try {
      Receiver current = receiver;
      if (current == null
          || !(message instanceof HttpObject part && part.decoderResult().isSuccess())) {
        fail();
      } else if (message instanceof HttpResponse response) {
        if (response.status().codeClass() != HttpStatusClass.INFORMATIONAL) {
          head = response;
          current.onHead(response);
        }
      } else if (head != null && message instanceof HttpContent content) {
        if (content.content().isReadable()) {
          current.onBytes(ByteBufUtil.getBytes(content.content()));
        }
        if (content instanceof LastHttpContent && receiver != null) {
          finish(HttpUtil.isKeepAlive(head));
          current.onEnd();
        }
      }
    } catch (RuntimeException e) {
      log.error("unexpected error in the response of {}", engine, e);
      throw e;
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  private void finish(boolean keepAlive) {
    receiver = null;
    head = null;
    // An engine may refuse a request while its body is still being sent.
    if (keepAlive && written && isOpen()) {
      setReading(true);
      idle.add(engine, this);
      idleTimer = channel.eventLoop().schedule(this::close, IDLE_SECONDS, TimeUnit.SECONDS);
    } else {
      close();
    }
  }

  private void stopIdleTimer() {
    if (idleTimer != null) {
      idleTimer.cancel(false);
      idleTimer = null;
    }
  }

  private void fail() {
    Receiver current = receiver;
    close();
    if (current != null) {
      current.onBroken();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    idle.remove(engine, this);
    stopIdleTimer();
    fail();
  }

  /** Closing fails an unfinished write first, which tells an unsent request from a broken one. */
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    var unused = context.close();
  }
}
