// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest.connection;

import com.linecorp.armeria.common.SessionProtocol;
import com.linecorp.armeria.common.TlsKeyPair;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServerTlsConfig;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.util.AttributeKey;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.mesh.identity.ShownCertificates;
import io.rhizome.node.mesh.inbound.ConnectionLimit;
import io.rhizome.node.mesh.inbound.ConnectionLimit.Standing;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.KeyStore.PrivateKeyEntry;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Settings of the HTTP port's connections: TLS, limits and time-outs. */
public final class RestConnections {
  /** Clients that give up under overload reset their streams. Armeria allows 400 a minute. */
  private static final int RESETS_A_WINDOW = 10_000;

  private static final int RESET_WINDOW_SECONDS = 10;
  private static final int MAX_HEADER_BYTES = 16 << 10;

  /**
   * Exceeds the idle timeouts of proxies and load balancers, which are at most an hour. Otherwise a
   * proxy could send a request on a closing connection. TCP keep-alive detects dead clients sooner.
   */
  private static final Duration IDLE_LIMIT = Duration.ofMinutes(65);

  private static final Pattern SCHEME_AND_AUTHORITY = Pattern.compile("^[A-Za-z]+://[^/?#]*/?");

  private static final AttributeKey<AtomicInteger> OPEN_STREAMS =
      AttributeKey.valueOf(RestConnections.class, "OPEN_STREAMS");

  private RestConnections() {}

  /**
   * Creates a server builder for an address.
   *
   * @param tls null for plaintext
   * @param plainFrom accepts the callers that may leave out TLS; null if none may
   */
  public static ServerBuilder accept(
      InetSocketAddress address,
      @Nullable Supplier<ShownCertificates> tls,
      @Nullable Predicate<SocketAddress> plainFrom,
      EventLoops loops) {
    ServerBuilder server = tls == null ? plainText(address) : overTls(address, tls, plainFrom);
    ConnectionLimit connections =
        new ConnectionLimit(ConnectionLimit.MAX_KEPT, ConnectionLimit.SHORT_LIFE, loops);
    server
        .workerGroup(loops.group(), false)
        .bossGroupFactory(name -> loops.acceptor(name, connections::on))
        .startStopExecutor(loops.runtime().serialScheduler("HTTP port"))
        .http1MaxHeaderSize(MAX_HEADER_BYTES)
        .http2MaxResetFramesPerWindow(RESETS_A_WINDOW, RESET_WINDOW_SECONDS)
        .idleTimeout(IDLE_LIMIT)
        .childChannelOption(ChannelOption.SO_KEEPALIVE, true)
        .absoluteUriTransformer(RestConnections::path);
    loops.keepAliveOptions().forEach(server::childChannelOption);
    return server;
  }

  /** Ends a connection that the port does not keep, once this request has left it idle. */
  public static void closeUnlessKept(ServiceRequestContext ctx) {
    Channel connection = ctx.log().partial().channel();
    if (connection == null || ConnectionLimit.standing(connection) == Standing.KEPT) {
      return;
    }
    ConnectionLimit.takeOver(connection);
    if (ctx.sessionProtocol().isMultiplex()) {
      closeAfterLastStream(ctx, connection);
    } else {
      var _ = ctx.initiateConnectionShutdown();
    }
  }

  /**
   * At a GOAWAY, Java 17's HTTP client drops even a complete response that it has not read yet. So
   * a spare connection ends only after an idle time. An excess one must make room at once.
   */
  private static void closeAfterLastStream(ServiceRequestContext ctx, Channel connection) {
    connection.attr(OPEN_STREAMS).setIfAbsent(new AtomicInteger());
    AtomicInteger open = connection.attr(OPEN_STREAMS).get();
    open.incrementAndGet();
    var _ =
        ctx.log()
            .whenComplete()
            .thenRun(() -> {
              if (open.decrementAndGet() > 0) {
                return;
              }
              if (isExcess(ctx)) {
                var unusedEnd = ctx.initiateConnectionShutdown();
              } else {
                ConnectionLimit.handBack(connection);
              }
            });
  }

  /** Returns whether a request must be answered at once, to make room for other connections. */
  public static boolean isExcess(ServiceRequestContext ctx) {
    Channel connection = ctx.log().partial().channel();
    return connection != null && ConnectionLimit.standing(connection) == Standing.EXCESS;
  }

  private static ServerBuilder plainText(InetSocketAddress address) {
    return Server.builder()
        .http(address)
        .childChannelPipelineCustomizer(Http1Detector::watchPlainText);
  }

  private static ServerBuilder overTls(
      InetSocketAddress address,
      Supplier<ShownCertificates> tls,
      @Nullable Predicate<SocketAddress> plainFrom) {
    return Server.builder()
        .port(
            address,
            plainFrom != null
                ? List.of(SessionProtocol.HTTPS, SessionProtocol.HTTP)
                : List.of(SessionProtocol.HTTPS))
        .tlsProvider(
            host -> keyPair(tls.get().forName(host)),
            ServerTlsConfig.builder()
                .tlsCustomizer(context -> context.protocols("TLSv1.3"))
                .build())
        .childChannelPipelineCustomizer(
            plainFrom != null
                ? pipeline -> Http1Detector.watchEither(pipeline, plainFrom)
                : Http1Detector::watchTls);
  }

  private static TlsKeyPair keyPair(PrivateKeyEntry entry) {
    return TlsKeyPair.of(entry.getPrivateKey(), (X509Certificate[]) entry.getCertificateChain());
  }

  /** Extracts the path from an absolute URL, as proxy clients send it. */
  private static String path(String url) {
    return SCHEME_AND_AUTHORITY.matcher(url).replaceFirst("/");
  }
}
