// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.scheduler.Priority;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * The event loops shared by all client and peer connections. A request is forwarded on the loop
 * that received it, without a thread handoff.
 */
public final class EventLoops implements AutoCloseable {
  private static final long QUIET_MILLIS = 0;
  private static final long CLOSE_MILLIS = 2_000;

  private static final int KEEP_ALIVE_IDLE_SECONDS = 60;
  private static final int KEEP_ALIVE_INTERVAL_SECONDS = 15;
  private static final int PEER_TIMEOUT_MILLIS = 120_000;

  private final NodeRuntime runtime;
  private final EventLoopGroup group;
  private final List<EventLoop> loops = new ArrayList<>();
  private final List<Timers> timers = new ArrayList<>();
  private final AtomicInteger next = new AtomicInteger();
  private final boolean epoll = Epoll.isAvailable();
  private final IoHandlerFactory io =
      epoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();

  EventLoops(int threads, NodeRuntime runtime) {
    this.runtime = runtime;
    group = new SleepingLoops(threads, "rhizome-io", runtime, io);
    for (EventExecutor loop : group) {
      loops.add((EventLoop) loop);
      timers.add(new LoopTimers(loop));
    }
  }

  /** The runtime that started these loops, and whose clock their deadlines use. */
  public NodeRuntime runtime() {
    return runtime;
  }

  /** The number of loops. */
  public int count() {
    return loops.size();
  }

  /** The group of all loops. */
  public EventLoopGroup group() {
    return group;
  }

  /** Returns the calling thread's loop, or the next in round-robin order for other threads. */
  public EventLoop current() {
    return loops.get(chooseLoop());
  }

  private int chooseLoop() {
    int own = findOwnLoop();
    return own >= 0 ? own : Math.floorMod(next.getAndIncrement(), loops.size());
  }

  /** Returns the index of the calling thread's loop, or -1. */
  private int findOwnLoop() {
    for (int i = 0; i < loops.size(); i++) {
      if (loops.get(i).inEventLoop()) {
        return i;
      }
    }
    return -1;
  }

  /** Returns the same loop for equal keys. */
  public EventLoop of(Object key) {
    return loops.get(Math.floorMod(key.hashCode(), loops.size()));
  }

  /** Returns whether the calling thread is one of the loops. */
  public boolean isCurrentThread() {
    return findOwnLoop() >= 0;
  }

  /** Returns timers that run on the {@linkplain #current current} loop. */
  public Timers timers() {
    return timers.get(chooseLoop());
  }

  /** Creates an acceptor loop that the caller shuts down. Shutdown skips the quiet period. */
  public EventLoopGroup acceptor(String name) {
    return acceptor(name, socket -> {});
  }

  /** Like {@link #acceptor(String)}, and prepares each server socket before it is bound. */
  public EventLoopGroup acceptor(String name, Consumer<Channel> prepare) {
    return new SleepingLoops(1, name, runtime, io) {
      @Override
      public ChannelFuture register(Channel socket) {
        prepare.accept(socket);
        return super.register(socket);
      }

      @Override
      public Future<?> shutdownGracefully(long quietPeriod, long timeout, TimeUnit unit) {
        return super.shutdownGracefully(0, timeout, unit);
      }
    };
  }

  /** Creates an unbound server channel for these loops. */
  public ServerChannel newServerChannel() {
    return epoll ? new EpollServerSocketChannel() : new NioServerSocketChannel();
  }

  /** Returns the client channel type for these loops. */
  public Class<? extends SocketChannel> clientChannel() {
    return epoll ? EpollSocketChannel.class : NioSocketChannel.class;
  }

  /**
   * Returns options that close a connection within two minutes of losing its peer; empty without
   * epoll.
   */
  public Map<ChannelOption<Integer>, Integer> keepAliveOptions() {
    return epoll
        ? Map.of(
            EpollChannelOption.TCP_KEEPIDLE, KEEP_ALIVE_IDLE_SECONDS,
            EpollChannelOption.TCP_KEEPINTVL, KEEP_ALIVE_INTERVAL_SECONDS,
            EpollChannelOption.TCP_USER_TIMEOUT, PEER_TIMEOUT_MILLIS)
        : Map.of();
  }

  @Override
  public void close() {
    group
        .shutdownGracefully(QUIET_MILLIS, CLOSE_MILLIS, TimeUnit.MILLISECONDS)
        .awaitUninterruptibly(CLOSE_MILLIS);
  }

  private final class LoopTimers implements Timers {
    private final EventExecutor loop;
    private final LoopHeartbeat heartbeat = new LoopHeartbeat(runtime::nanos, this);

    LoopTimers(EventExecutor loop) {
      this.loop = loop;
    }

    @Override
    public Cancellable schedule(Runnable task, long delayNanos) {
      Future<?> timer = loop.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
      return () -> timer.cancel(false);
    }

    @Override
    public long shed(Priority priority, String tenant) {
      return loop.isShuttingDown() ? 0 : heartbeat.shed(priority, tenant, loop.inEventLoop());
    }
  }
}
