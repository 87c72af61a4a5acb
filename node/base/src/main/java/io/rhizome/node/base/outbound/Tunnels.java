// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.outbound;

import io.grpc.netty.NettyChannelBuilder;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ReflectiveChannelFactory;
import io.netty.util.NetUtil;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.gossip.Endpoint;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets connections to other nodes pass through the proxy that {@code HTTPS_PROXY} names, if they
 * cannot be made directly. The direct way is preferred, because the variable is often set only for
 * the web, and because neighbours need no proxy. Loopback never passes through one. Thread-safe;
 * does not block.
 *
 * <p>A caller connects an {@linkplain #equip equipped} socket to the {@link #address} of a node.
 */
public final class Tunnels {
  private static final int MAX_ROUTES = 4_096;
  private static final int MAX_LOOKUPS = 16;
  private static final long LOOKUP_IDLE_SECONDS = 10;

  /** The time for which an address is not tried directly again, once the proxy has reached it. */
  private static final long RETRY_DIRECT_NANOS = TimeUnit.MINUTES.toNanos(10);

  /** Exceeds the longest pause between two attempts to reach an absent node. */
  private static final long FAILURE_LIFETIME_NANOS = TimeUnit.MINUTES.toNanos(2);

  private final @Nullable Proxies proxies;
  private final LongSupplier nanoClock;
  private final Executor lookups;

  /** The least recently used route comes first. */
  private final Map<InetSocketAddress, Route> routes = new LinkedHashMap<>(16, 0.75f, true);

  private int open;
  private String failure = "";
  private long failureNanos;

  /**
   * The way that has led to an address.
   *
   * @param direct the resolved address; null for the way through the proxy
   */
  record Route(@Nullable InetSocketAddress direct, long sinceNanos) {}

  public Tunnels(Map<String, String> environment, NodeRuntime runtime) {
    Proxies all = new Proxies(environment);
    proxies = all.hasVariableFor("https") ? all : null;
    nanoClock = runtime::nanos;
    lookups =
        new ThreadPoolExecutor(
            0,
            MAX_LOOKUPS,
            LOOKUP_IDLE_SECONDS,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            runtime.threads("rhizome-proxy-names"));
  }

  private Tunnels() {
    proxies = null;
    nanoClock = () -> 0;
    lookups = Runnable::run;
  }

  /** Makes all connections directly. */
  public static Tunnels none() {
    return new Tunnels();
  }

  /** Whether a connection to a node may pass through a proxy. */
  public boolean mayTunnel(Endpoint node) {
    try {
      return proxies != null
          && !NodeAddress.isLoopback(node.host())
          && proxyFor(node.host(), node.port()) != null;
    } catch (OutboundException e) {
      onFailure(String.valueOf(e.getMessage()));
      return false;
    }
  }

  /**
   * Returns the address to connect to. It stays unresolved if a proxy may be used, which may know
   * names that this machine does not. Otherwise, the look-up of a name blocks.
   */
  public InetSocketAddress address(Endpoint node) {
    return mayTunnel(node)
        ? InetSocketAddress.createUnresolved(node.host(), node.port())
        : new InetSocketAddress(node.host(), node.port());
  }

  /** Returns the builder of a gRPC channel to a node. Its sockets must be equipped. */
  public NettyChannelBuilder channelTo(Endpoint node) {
    return mayTunnel(node)
        ? NettyChannelBuilder.forAddress(address(node))
        : NettyChannelBuilder.forAddress(node.host(), node.port());
  }

  /** Prepares a socket that is not registered yet, and returns it. */
  public Channel equip(Channel socket) {
    if (proxies != null) {
      // Other handlers are added until the registration, and none may see the proxy's bytes.
      socket
          .pipeline()
          .addLast(
              new ChannelInitializer<>() {
                @Override
                protected void initChannel(Channel registered) {
                  registered.pipeline().addFirst(new TunnelConnector(Tunnels.this));
                }
              });
    }
    return socket;
  }

  /** Returns a factory of equipped sockets for these loops. */
  public ChannelFactory<Channel> sockets(EventLoops loops) {
    ChannelFactory<Channel> plain = new ReflectiveChannelFactory<>(loops.clientChannel());
    return () -> equip(plain.newChannel());
  }

  /** Why the proxy has lately failed, with the remedy. Empty while it carries a connection. */
  public synchronized Optional<String> failure() {
    return open > 0
            || failure.isEmpty()
            || nanoClock.getAsLong() - failureNanos > FAILURE_LIFETIME_NANOS
        ? Optional.empty()
        : Optional.of(failure);
  }

  /** Whether the latest connection to a node has passed through the proxy. */
  public synchronized boolean isTunnelled(Endpoint node) {
    Route known = routes.get(InetSocketAddress.createUnresolved(node.host(), node.port()));
    return known != null && known.direct() == null;
  }

  @Nullable HttpProxy proxyFor(String host, int port) throws OutboundException {
    String name = host.contains(":") ? "[" + host + "]" : host;
    return proxies == null
        ? null
        : proxies.proxyFor(new ServerAddress(true, name.toLowerCase(Locale.ROOT), port));
  }

  /** Looks up a host. Completes on any thread. */
  CompletableFuture<List<InetAddress>> resolve(String host) {
    InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
    if (literal != null) {
      return CompletableFuture.completedFuture(List.of(literal));
    }
    CompletableFuture<List<InetAddress>> found = new CompletableFuture<>();
    try {
      lookups.execute(() -> {
        try {
          found.complete(List.of(InetAddress.getAllByName(host)));
        } catch (UnknownHostException e) {
          found.complete(List.of());
        }
      });
    } catch (RejectedExecutionException e) {
      found.complete(List.of());
    }
    return found;
  }

  /** Returns the way to an address, or null if it has to be found. */
  synchronized @Nullable Route route(InetSocketAddress node) {
    Route known = routes.get(node);
    return known == null
            || (known.direct() == null
                && nanoClock.getAsLong() - known.sinceNanos() > RETRY_DIRECT_NANOS)
        ? null
        : known;
  }

  synchronized Route remember(InetSocketAddress node, @Nullable InetSocketAddress direct) {
    Route route = new Route(direct, nanoClock.getAsLong());
    routes.put(node, route);
    if (routes.size() > MAX_ROUTES) {
      routes.remove(routes.keySet().iterator().next());
    }
    return route;
  }

  /** Forgets a way that has failed, unless another was found meanwhile. */
  synchronized void forget(InetSocketAddress node, Route failed) {
    routes.remove(node, failed);
  }

  synchronized void onOpened() {
    open++;
    failure = "";
  }

  synchronized void onClosed() {
    open--;
  }

  synchronized void onFailure(String why) {
    failure = why;
    failureNanos = nanoClock.getAsLong();
  }
}
