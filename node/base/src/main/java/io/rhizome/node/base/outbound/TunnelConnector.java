// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.outbound;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.DefaultHttpHeaders;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.proxy.HttpProxyHandler;
import io.rhizome.gossip.Endpoint;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Connects one socket to an unresolved address, directly or through the proxy. The other handlers
 * see an ordinary connection, which becomes active once it leads to the node.
 *
 * <p>A socket can connect only once. So if no way is known, other sockets try the direct one. The
 * proxy is used if none of them has connected within half a second. They go on trying, so a slow
 * direct link is found for the next connection. Confined to the socket's event loop.
 */
final class TunnelConnector extends ChannelDuplexHandler {
  private static final long HEAD_START_MILLIS = 500;
  private static final int DIRECT_LIMIT_MILLIS = 10_000;
  private static final int MAX_ADDRESSES = 8;

  /** Includes the time that the proxy takes to reach the node. */
  private static final long TUNNEL_LIMIT_MILLIS = 15_000;

  private final Tunnels tunnels;
  private boolean inHandshake;
  private boolean hasRead;
  private int proxyStatus;

  TunnelConnector(Tunnels tunnels) {
    this.tunnels = tunnels;
  }

  @Override
  public void connect(
      ChannelHandlerContext context, SocketAddress to, SocketAddress from, ChannelPromise promise)
      throws IOException {
    HttpProxy proxy =
        to instanceof InetSocketAddress node && node.isUnresolved()
            ? tunnels.proxyFor(node.getHostString(), node.getPort())
            : null;
    if (proxy == null) {
      var _ = context.connect(to, from, promise);
      context.pipeline().remove(this);
      return;
    }
    InetSocketAddress node = (InetSocketAddress) to;
    Tunnels.Route known = tunnels.route(node);
    CompletableFuture<Tunnels.Route> route =
        known == null
            ? findRoute(context.channel(), node)
            : CompletableFuture.completedFuture(known);
    var _ =
        route.thenAcceptAsync(
            found -> {
              InetSocketAddress direct = found.direct();
              promise.addListener(connected -> {
                if (!connected.isSuccess()) {
                  tunnels.forget(node, found);
                } else if (direct != null) {
                  avoidIfSilent(context.channel(), node);
                }
              });
              if (direct == null) {
                tunnel(context, proxy, node, promise);
              } else {
                var unusedToo = context.connect(direct, from, promise);
              }
            },
            context.executor());
  }

  private CompletableFuture<Tunnels.Route> findRoute(Channel socket, InetSocketAddress node) {
    CompletableFuture<Tunnels.Route> route = new CompletableFuture<>();
    Bootstrap trials =
        new Bootstrap()
            .group(socket.eventLoop())
            .channel(socket.getClass())
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, DIRECT_LIMIT_MILLIS);
    var _ =
        tunnels
            .resolve(node.getHostString())
            .thenAccept(addresses ->
                addresses.stream()
                    .limit(MAX_ADDRESSES)
                    .forEach(address ->
                        tryDirect(
                            trials, node, new InetSocketAddress(address, node.getPort()), route)));
    Runnable giveUp =
        () -> {
          if (!route.isDone()) {
            route.complete(tunnels.remember(node, null));
          }
        };
    var unusedToo = socket.eventLoop().schedule(giveUp, HEAD_START_MILLIS, TimeUnit.MILLISECONDS);
    return route;
  }

  private void tryDirect(
      Bootstrap trials,
      InetSocketAddress node,
      InetSocketAddress direct,
      CompletableFuture<Tunnels.Route> route) {
    ChannelFuture trial =
        trials.clone().handler(new ChannelInboundHandlerAdapter()).connect(direct);
    trial.addListener(connected -> {
      if (connected.isSuccess()) {
        route.complete(tunnels.remember(node, direct));
        var _ = trial.channel().close();
      }
    });
  }

  /** Some firewalls accept every connection, and then pass nothing. */
  private void avoidIfSilent(Channel socket, InetSocketAddress node) {
    socket
        .closeFuture()
        .addListener(closed -> {
          if (!hasRead) {
            tunnels.remember(node, null);
          }
        });
  }

  private void tunnel(
      ChannelHandlerContext context,
      HttpProxy proxy,
      InetSocketAddress node,
      ChannelPromise promise) {
    var _ =
        tunnels
            .resolve(proxy.host())
            .thenAcceptAsync(
                addresses -> {
                  if (addresses.isEmpty() || !context.channel().isOpen()) {
                    fail(context, promise, "cannot resolve " + proxy + proxy.remedy());
                  } else {
                    handshake(
                        context,
                        proxy,
                        new InetSocketAddress(addresses.get(0), proxy.port()),
                        node,
                        promise);
                  }
                },
                context.executor());
  }

  private void handshake(
      ChannelHandlerContext context,
      HttpProxy proxy,
      InetSocketAddress at,
      InetSocketAddress node,
      ChannelPromise promise) {
    HttpHeaders headers = new DefaultHttpHeaders();
    if (!proxy.login().isEmpty()) {
      headers.set(HttpHeaderNames.PROXY_AUTHORIZATION, proxy.authorization());
    }
    HttpProxyHandler handler = new HttpProxyHandler(at, headers);
    handler.setConnectTimeoutMillis(TUNNEL_LIMIT_MILLIS);
    context.pipeline().addFirst(handler);
    context
        .pipeline()
        .addBefore(context.pipeline().context(handler).name(), null, new StatusReader());
    inHandshake = true;
    handler
        .connectFuture()
        .addListener(tunnelled -> {
          if (tunnelled.isSuccess()) {
            inHandshake = false;
            tunnels.onOpened();
            context.channel().closeFuture().addListener(closed -> tunnels.onClosed());
            promise.trySuccess();
            context.fireChannelActive();
          } else {
            fail(context, promise, explain(proxy, node));
          }
        });
    context
        .connect(node)
        .addListener(connected -> {
          if (!connected.isSuccess()) {
            fail(context, promise, "cannot connect to " + proxy + proxy.remedy());
          }
        });
  }

  private String explain(HttpProxy proxy, InetSocketAddress node) {
    String target = new Endpoint(node.getHostString(), node.getPort()).toString();
    if (proxyStatus == HttpProxy.LOGIN_REQUIRED
        || proxyStatus == HttpResponseStatus.UNAUTHORIZED.code()) {
      return String.valueOf(proxy.refusal(proxyStatus).getMessage());
    }
    if (proxyStatus == HttpResponseStatus.FORBIDDEN.code()) {
      return "%s forbids CONNECT to %s; have it allow that, or let that node advertise port 443"
          .formatted(proxy, target);
    }
    return "%s does not reach %s%s; start that node, and let its firewall pass the port"
        .formatted(proxy, target, proxyStatus == 0 ? "" : " (status " + proxyStatus + ")");
  }

  private void fail(ChannelHandlerContext context, ChannelPromise promise, String why) {
    if (promise.tryFailure(new ConnectException(why))) {
      tunnels.onFailure(why);
    }
    var _ = context.close();
  }

  @Override
  public void channelActive(ChannelHandlerContext context) {
    if (!inHandshake) {
      context.fireChannelActive();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    hasRead = true;
    context.fireChannelRead(message);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    // The failed connection reports a failed handshake, in words that hold no password.
    if (!inHandshake) {
      context.fireExceptionCaught(cause);
    }
  }

  /** Notes the status of the proxy's answer, which the library reports only as text. */
  private final class StatusReader extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      if (message instanceof HttpResponse response) {
        proxyStatus = response.status().code();
        context.pipeline().remove(this);
      }
      context.fireChannelRead(message);
    }
  }
}
