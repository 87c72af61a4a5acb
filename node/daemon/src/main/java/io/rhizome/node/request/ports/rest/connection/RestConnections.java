// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.ports.rest.connection;

import com.linecorp.armeria.common.SessionProtocol;
import com.linecorp.armeria.common.TlsKeyPair;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServerTlsConfig;
import io.netty.channel.ChannelOption;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.core.identity.ShownCertificates;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.KeyStore.PrivateKeyEntry;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Settings of the HTTP port's connections: TLS, limits and time-outs. */
public final class RestConnections {
  private static final int MAX_CONNECTIONS = 2_048;
  private static final int MAX_HEADER_BYTES = 16 << 10;

  /**
   * Exceeds the idle timeouts of proxies and load balancers, which are at most an hour. Otherwise a
   * proxy could send a request on a closing connection. TCP keep-alive detects dead clients sooner.
   */
  private static final Duration IDLE_LIMIT = Duration.ofMinutes(65);

  private static final Pattern SCHEME_AND_AUTHORITY = Pattern.compile("^[A-Za-z]+://[^/?#]*/?");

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
    server
        .workerGroup(loops.group(), false)
        .bossGroupFactory(loops::acceptor)
        .startStopExecutor(loops.runtime().serialScheduler("HTTP port"))
        .http1MaxHeaderSize(MAX_HEADER_BYTES)
        .maxNumConnections(MAX_CONNECTIONS)
        .idleTimeout(IDLE_LIMIT)
        .childChannelOption(ChannelOption.SO_KEEPALIVE, true)
        .absoluteUriTransformer(RestConnections::path);
    loops.keepAliveOptions().forEach(server::childChannelOption);
    return server;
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
