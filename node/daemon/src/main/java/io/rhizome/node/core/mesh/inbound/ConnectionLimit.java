// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.mesh.inbound;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.util.AttributeKey;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Bounds the open connections of a public port without dropping any. A connection gets its {@link
 * Standing} when it is accepted. Half as many as are kept may be open for a short time. Beyond
 * that, the port stops accepting, and clients wait in the kernel's backlog until a connection ends.
 * Thread-safe.
 */
public final class ConnectionLimit {
  /** The connections that a port keeps open. Those over TLS take tens of kilobytes each. */
  public static final int MAX_KEPT = 2_048;

  /** The time after which a connection that is not kept is closed, unless it is in use. */
  public static final Duration SHORT_LIFE = Duration.ofSeconds(10);

  /** Linux's number for the state of a connection that neither side has closed. */
  private static final int TCP_ESTABLISHED = 1;

  private static final AttributeKey<Standing> STANDING =
      AttributeKey.valueOf(ConnectionLimit.class, "STANDING");
  private static final AttributeKey<Future<?>> END =
      AttributeKey.valueOf(ConnectionLimit.class, "END");

  private final int maxKept;
  private final Duration shortLife;
  private int kept;
  private int shortLived;

  /** The treatment that a port gives a connection. */
  public enum Standing {
    /** The connection stays open while it is idle. */
    KEPT,
    /** The connection is served, and then closed. */
    SPARE,
    /** The connection is closed after a rejection, so that the port can answer others. */
    EXCESS
  }

  public ConnectionLimit(int maxKept, Duration shortLife) {
    this.maxKept = maxKept;
    this.shortLife = shortLife;
  }

  /** Returns the standing of an accepted connection. */
  public static Standing standing(Channel connection) {
    return connection.hasAttr(STANDING) ? connection.attr(STANDING).get() : Standing.KEPT;
  }

  /** Leaves it to the caller to close a connection that is not kept, after its response. */
  public static void takeOver(Channel connection) {
    Future<?> end = connection.attr(END).get();
    if (end != null) {
      end.cancel(false);
    }
  }

  /** Installs the limit on a gRPC port's socket, and limits the time of handshakes. */
  public <C extends Channel> C onGrpc(C socket, Duration handshakeSilence) {
    return on(
        socket,
        accepted -> accepted.pipeline().addFirst(new InboundHandshakeTime(handshakeSilence)));
  }

  /** Installs the limit on a server socket. Call before binding it. */
  public <C extends Channel> C on(C socket) {
    return on(socket, accepted -> {});
  }

  private <C extends Channel> C on(C socket, Consumer<Channel> prepare) {
    socket
        .pipeline()
        .addFirst(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object accepted) {
                if (isCrowded() && hasClientLeft((Channel) accepted)) {
                  ((Channel) accepted).unsafe().closeForcibly();
                  return;
                }
                prepare.accept((Channel) accepted);
                track(socket, (Channel) accepted);
                context.fireChannelRead(accepted);
              }
            });
    return socket;
  }

  private synchronized boolean isCrowded() {
    return kept == maxKept || shortLived > 0;
  }

  /** A backlog of abandoned requests would keep the port from reaching those that still wait. */
  private static boolean hasClientLeft(Channel connection) {
    return connection instanceof EpollSocketChannel socket
        && socket.tcpInfo().state() != TCP_ESTABLISHED;
  }

  private void track(Channel socket, Channel connection) {
    Standing standing = onAccepted(socket);
    connection.closeFuture().addListener(closed -> onClosed(socket, standing));
    if (standing == Standing.KEPT) {
      return;
    }
    Future<?> end =
        socket
            .eventLoop()
            .schedule(() -> close(connection), shortLife.toNanos(), TimeUnit.NANOSECONDS);
    connection.attr(STANDING).set(standing);
    connection.attr(END).set(end);
    connection.closeFuture().addListener(closed -> end.cancel(false));
  }

  /** A gRPC server sends GOAWAY, and lets the open calls finish first. */
  private static void close(Channel connection) {
    var unused = connection.close();
  }

  private synchronized Standing onAccepted(Channel socket) {
    Standing standing;
    if (kept < maxKept) {
      kept++;
      standing = Standing.KEPT;
    } else {
      standing = ++shortLived <= maxKept / 4 ? Standing.SPARE : Standing.EXCESS;
    }
    socket.config().setAutoRead(hasRoom());
    return standing;
  }

  private synchronized void onClosed(Channel socket, Standing standing) {
    if (standing == Standing.KEPT) {
      kept--;
    } else {
      shortLived--;
    }
    if (hasRoom() && socket.isOpen()) {
      socket.config().setAutoRead(true);
    }
  }

  private boolean hasRoom() {
    return kept < maxKept || shortLived < maxKept / 2;
  }
}
