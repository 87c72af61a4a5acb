// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.http;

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
import io.netty.util.AsciiString;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One HTTP/1.1 connection to an engine, behind Netty's codec. It carries one request at a time, and
 * waits among the idle connections in between. Confined to its event loop.
 */
public final class EngineConnection extends ChannelInboundHandlerAdapter {
  private static final Logger log = LoggerFactory.getLogger(EngineConnection.class);

  /**
   * The usual limit of idle time. It is less than the five seconds after which common engines close
   * a connection, and a connection to another machine may break without notice.
   */
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(2);

  /**
   * The limit on loopback, so that the next burst of requests finds its connections open. It does
   * not apply if the engine announces a limit, as llama.cpp does, which keeps a thread for each
   * connection. A request that crosses the engine's close is {@linkplain ResendingReceiver sent
   * again}.
   */
  private static final long LOOPBACK_IDLE_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final AsciiString KEEP_ALIVE = AsciiString.cached("keep-alive");

  private final Channel channel;
  private final EngineAddress engine;
  private final IdleConnections idle;
  private final boolean loopback;
  private final EngineSocketLimits limits;

  /** Requests leave the timer alone, so it may fire before {@link #closeAtNanos}. */
  private @Nullable Future<?> idleTimer;

  private long closeAtNanos;
  private @Nullable Receiver receiver;

  /** The final head of the current response; null until it has come. */
  private @Nullable HttpResponse head;

  private boolean written;

  /**
   * Receives one response, on the event loop. The last call is one of {@link #onEnd}, {@link
   * #onUnsent} and {@link #onBroken}. The connection is not the receiver's any more from then on.
   */
  public interface Receiver {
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
    loopback =
        channel.remoteAddress() instanceof InetSocketAddress address
            && address.getAddress().isLoopbackAddress();
    limits = new EngineSocketLimits(channel, loopback);
  }

  boolean isOpen() {
    return channel.isActive();
  }

  /** Sends a request. The caller has taken this connection from the idle ones, or opened it. */
  void send(FullHttpRequest request, Receiver next) {
    if (!next.onConnected(this)) {
      close();
      return;
    }
    receiver = next;
    written = false;
    limits.onRequest();
    var _ = channel.writeAndFlush(request).addListener(this::onWritten);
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
  public void close() {
    receiver = null;
    var _ = channel.close();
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
          finish(head);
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

  private void finish(HttpResponse response) {
    receiver = null;
    head = null;
    limits.onEnd();
    // An engine may refuse a request while its body is still being sent.
    if (HttpUtil.isKeepAlive(response) && written && isOpen()) {
      setReading(true);
      idle.add(engine, this);
      closeAtNanos = channel.eventLoop().ticker().nanoTime() + idleNanos(response);
      if (idleTimer == null) {
        closeIfIdleTooLong();
      }
    } else {
      close();
    }
  }

  private long idleNanos(HttpResponse response) {
    return loopback && !response.headers().contains(KEEP_ALIVE) ? LOOPBACK_IDLE_NANOS : IDLE_NANOS;
  }

  private void closeIfIdleTooLong() {
    idleTimer = null;
    if (receiver != null) {
      return;
    }
    long leftNanos = closeAtNanos - channel.eventLoop().ticker().nanoTime();
    if (leftNanos <= 0) {
      close();
    } else {
      idleTimer =
          channel.eventLoop().schedule(this::closeIfIdleTooLong, leftNanos, TimeUnit.NANOSECONDS);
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
    limits.onEnd();
    if (idleTimer != null) {
      idleTimer.cancel(false);
    }
    fail();
  }

  /** Closing fails an unfinished write first, which tells an unsent request from a broken one. */
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    var _ = context.close();
  }
}
