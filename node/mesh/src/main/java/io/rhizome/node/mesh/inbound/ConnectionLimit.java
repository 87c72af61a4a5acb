// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.inbound;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Promise;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.scheduler.admission.AcceptQueue;
import io.rhizome.scheduler.admission.AcceptQueue.Turn;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bounds the open connections of a public port without dropping any. A new connection passes an
 * {@link AcceptQueue}, and then gets its {@link Standing}. Half as many as are kept may be open for
 * a short time. Beyond that, the port stops accepting, and clients wait in the kernel's backlog
 * until a connection ends. Thread-safe.
 */
public final class ConnectionLimit {
  /** The connections that a port keeps open. Those over TLS take tens of kilobytes each. */
  public static final int MAX_KEPT = 2_048;

  /** The time after which a connection that is not kept is closed, unless it is in use. */
  public static final Duration SHORT_LIFE = Duration.ofSeconds(10);

  /** The idle time of a spare connection that was accepted while half of them were open. */
  static final Duration CROWDED_IDLE_TIME = Duration.ofMillis(250);

  private static final Logger log = LoggerFactory.getLogger(ConnectionLimit.class);

  /** The new connections that even a slow event loop takes between two polls of its open ones. */
  static final int SET_UPS_A_TURN = 8;

  /** Keeps one stalled event loop from holding all turns. */
  private static final int SET_UP_LIMIT_SECONDS = 1;

  /** Linux's number for the state of a connection that neither side has closed. */
  private static final int TCP_ESTABLISHED = 1;

  private static final AttributeKey<Standing> STANDING =
      AttributeKey.valueOf(ConnectionLimit.class, "STANDING");
  private static final AttributeKey<Future<?>> END =
      AttributeKey.valueOf(ConnectionLimit.class, "END");
  private static final AttributeKey<Duration> IDLE_TIME =
      AttributeKey.valueOf(ConnectionLimit.class, "IDLE_TIME");

  private final int maxKept;
  private final Duration shortLife;
  private final EventLoops loops;

  /** The treatment that a port gives a connection. */
  public enum Standing {
    /** The connection stays open while it is idle. */
    KEPT,
    /** The connection is served, and closed when it is idle. */
    SPARE,
    /** The connection is closed after a rejection, so that the port can answer others. */
    EXCESS
  }

  public ConnectionLimit(int maxKept, Duration shortLife, EventLoops loops) {
    this.maxKept = maxKept;
    this.shortLife = shortLife;
    this.loops = loops;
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

  /**
   * Closes a spare connection after its idle time, unless it is taken over again. Call on its event
   * loop.
   */
  public static void handBack(Channel connection) {
    if (connection.isOpen()) {
      closeAfter(connection.attr(IDLE_TIME).get(), connection, connection.eventLoop());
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
    socket.pipeline().addFirst(new Acceptor(prepare));
    return socket;
  }

  /** A backlog of abandoned requests would keep the port from reaching those that still wait. */
  private static boolean closeIfAbandoned(Channel connection) {
    boolean abandoned =
        connection instanceof EpollSocketChannel socket
            && socket.tcpInfo().state() != TCP_ESTABLISHED;
    if (abandoned) {
      connection.unsafe().closeForcibly();
    }
    return abandoned;
  }

  /** A gRPC server sends GOAWAY, and lets the open calls finish first. */
  private static void closeAfter(Duration delay, Channel connection, EventExecutor timer) {
    Runnable close =
        () -> {
          var _ = connection.close();
        };
    connection.attr(END).set(timer.schedule(close, delay.toNanos(), TimeUnit.NANOSECONDS));
  }

  /** Runs a task on a channel's event loop, unless the node has stopped that loop. */
  private static void runOn(Channel channel, Runnable task) {
    try {
      channel.eventLoop().execute(task);
    } catch (RejectedExecutionException e) {
      log.trace("the event loop of {} has stopped", channel);
    }
  }

  /** The connections of one server socket. Only that socket's event loop touches the fields. */
  private final class Acceptor extends ChannelInboundHandlerAdapter {
    private final Consumer<Channel> prepare;
    private final AcceptQueue<Channel> queue =
        new AcceptQueue<>(
            maxKept, SET_UPS_A_TURN * loops.count(), ConnectionLimit::closeIfAbandoned);
    private int kept;
    private int shortLived;

    Acceptor(Consumer<Channel> prepare) {
      this.prepare = prepare;
    }

    @Override
    public void channelRead(ChannelHandlerContext port, Object accepted) {
      queue.add((Channel) accepted, loops.runtime().nanos());
      advance(port);
    }

    @Override
    public void channelInactive(ChannelHandlerContext port) {
      // The kernel does the same to the connections in its backlog.
      queue.removeAll().forEach(connection -> connection.unsafe().closeForcibly());
      port.fireChannelInactive();
    }

    private void advance(ChannelHandlerContext port) {
      if (!port.channel().isOpen()) {
        return;
      }
      Turn<Channel> turn;
      while (hasRoom() && (turn = queue.poll(loops.runtime().nanos())) != null) {
        boolean crowded = kept == maxKept || shortLived > 0;
        if (crowded && closeIfAbandoned(turn.connection())) {
          queue.onSkipped();
        } else {
          setUp(port, turn.connection(), count(turn.overdue()));
        }
      }
      port.channel().config().setAutoRead(hasRoom() && !queue.isFull());
    }

    private void setUp(ChannelHandlerContext port, Channel connection, Standing standing) {
      prepare.accept(connection);
      connection
          .closeFuture()
          .addListener(closed -> runOn(port.channel(), () -> onClosed(port, standing)));
      if (standing != Standing.KEPT) {
        connection.attr(STANDING).set(standing);
        connection.attr(IDLE_TIME).set(shortLived > maxKept / 8 ? CROWDED_IDLE_TIME : shortLife);
        closeAfter(shortLife, connection, port.executor());
        connection.closeFuture().addListener(closed -> takeOver(connection));
      }
      port.fireChannelRead(connection);
      if (connection.isOpen()) {
        awaitSetUp(port, connection);
      } else {
        queue.onSkipped();
      }
    }

    /** Ends a connection's turn once its event loop has polled its sockets again. */
    private void awaitSetUp(ChannelHandlerContext port, Channel connection) {
      long startNanos = loops.runtime().nanos();
      Promise<Boolean> ended = port.executor().newPromise();
      Runnable end = () -> ended.trySuccess(true);
      Future<?> limit = port.executor().schedule(end, SET_UP_LIMIT_SECONDS, TimeUnit.SECONDS);
      ended.addListener(done -> {
        limit.cancel(false);
        queue.onSetUp(loops.runtime().nanos() - startNanos);
        advance(port);
      });
      // A loop polls before it runs a timer that one of its own tasks has set.
      runOn(
          connection,
          () -> {
            var _ =
                connection
                    .eventLoop()
                    .schedule(() -> runOn(port.channel(), end), 0, TimeUnit.NANOSECONDS);
          });
    }

    /** Counts a connection as open, and returns its standing. */
    private Standing count(boolean overdue) {
      boolean rejected = overdue && shortLived < maxKept / 2;
      if (kept < maxKept && !rejected) {
        kept++;
        return Standing.KEPT;
      }
      shortLived++;
      return rejected || shortLived > maxKept / 4 ? Standing.EXCESS : Standing.SPARE;
    }

    private void onClosed(ChannelHandlerContext port, Standing standing) {
      if (standing == Standing.KEPT) {
        kept--;
      } else {
        shortLived--;
      }
      advance(port);
    }

    private boolean hasRoom() {
      return kept < maxKept || shortLived < maxKept / 2;
    }
  }
}
