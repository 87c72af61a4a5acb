// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.outbound;

import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.ClientFactoryOptions;
import com.linecorp.armeria.client.ClientTlsSpec;
import com.linecorp.armeria.client.Endpoint;
import com.linecorp.armeria.client.RequestOptions;
import com.linecorp.armeria.client.RequestOptionsBuilder;
import com.linecorp.armeria.client.ResponseTimeoutMode;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.client.proxy.ProxyConfig;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.RequestHeadersBuilder;
import com.linecorp.armeria.common.SessionProtocol;
import com.linecorp.armeria.common.util.EventLoopGroups;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.micrometer.core.instrument.config.MeterFilter;
import io.rhizome.node.base.outbound.OutboundException.Reason;
import io.rhizome.node.base.runtime.NodeRuntime;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP client for all that leaves the mesh: alerts, webhook sinks, traces and model downloads.
 *
 * <p>It obeys the {@link Proxies} of the environment and verifies servers with {@link Authorities}.
 * It speaks HTTP/1.1, follows no redirect and repeats no request. The first request starts its one
 * event loop, so a node that sends nothing pays nothing. Thread-safe; blocks.
 */
public final class OutboundHttp implements AutoCloseable {
  private static final Duration CONNECT_LIMIT = Duration.ofSeconds(20);

  /** Spans leave every few seconds, and a handshake for each batch would burden a thin link. */
  private static final Duration IDLE_LIMIT = Duration.ofSeconds(30);

  /** The hub's redirects, with their signed addresses, exceed the library's default of 8 KiB. */
  private static final int MAX_HEADER_BYTES = 256 << 10;

  private static final int CHUNK_BYTES = 64 << 10;
  private static final int MAX_LOOKUPS = 64;
  private static final Pattern HEADER_NAME = Pattern.compile("[\\w!#$%&'*+.^`|~-]+");
  private static final Pattern WORD_START = Pattern.compile("\\b[a-z]");
  private static final Pattern HEADER_VALUE = Pattern.compile("[\\t -~\\x80-\\xff]*");

  private final Proxies proxies;
  private final Authorities authorities;
  private final NodeRuntime runtime;
  private @Nullable ClientFactory connections;
  private boolean closed;

  /** Creates a client with the proxies and authorities of an environment. */
  public OutboundHttp(Map<String, String> environment, NodeRuntime runtime) {
    this.proxies = new Proxies(environment);
    this.authorities = Authorities.of(environment);
    this.runtime = runtime;
  }

  /** Posts a body, and returns the answer within {@code limit}. */
  public PostResponse post(HttpTarget target, String contentType, byte[] body, Duration limit)
      throws IOException, InterruptedException {
    RequestHeadersBuilder headers =
        RequestHeaders.builder(HttpMethod.POST, "/").set(HttpHeaderNames.CONTENT_TYPE, contentType);
    try (IncomingResponse response = send(target, headers, body, limit, limit)) {
      return new PostResponse(response.status(), retryAfter(response), startOfBody(response));
    }
  }

  /** The status stands even if the body breaks off: the server has the request. */
  private static byte[] startOfBody(IncomingResponse response) {
    try {
      return response.readNBytes(PostResponse.MAX_BODY_BYTES);
    } catch (IOException brokenOff) {
      return new byte[0];
    }
  }

  /**
   * Requests a resource of any size. The caller closes the response.
   *
   * @param silenceLimit the longest wait for the headers, and for each part of the body
   */
  public IncomingResponse get(HttpTarget target, Duration silenceLimit)
      throws IOException, InterruptedException {
    RequestHeadersBuilder headers = RequestHeaders.builder(HttpMethod.GET, "/");
    return send(target, headers, new byte[0], silenceLimit, Duration.ZERO);
  }

  /** Returns the wait that a response asks for; zero if it names none. */
  public Duration retryAfter(IncomingResponse response) {
    return response.retryAfter(runtime.wall().instant());
  }

  /** Sends a request. A {@code totalLimit} of zero stands for none. */
  private IncomingResponse send(
      HttpTarget target,
      RequestHeadersBuilder headers,
      byte[] body,
      Duration silenceLimit,
      Duration totalLimit)
      throws OutboundException, InterruptedException {
    URI url = URI.create(target.url().toASCIIString());
    ServerAddress server = ServerAddress.of(url);
    Endpoint firstHop = server.endpoint();
    HttpProxy proxy = proxies.proxyFor(server);
    String path =
        (url.getRawPath().isEmpty() ? "/" : url.getRawPath())
            + (url.getRawQuery() == null ? "" : "?" + url.getRawQuery());
    headers
        .set(HttpHeaderNames.HOST, server.authority())
        .set(HttpHeaderNames.USER_AGENT, "rhizome");
    setHeaders(headers, target.headers());
    RequestOptionsBuilder options =
        RequestOptions.builder()
            .responseTimeout(totalLimit)
            .responseTimeoutMode(ResponseTimeoutMode.FROM_START)
            .writeTimeout(Duration.ZERO)
            .maxResponseLength(0);
    if (server.tls()) {
      options.clientTlsSpec(
          ClientTlsSpec.builder()
              .trustedCertificates(authorities.certificates(target.ca()))
              .build());
    } else if (proxy != null) {
      // Proxies commonly allow CONNECT only to port 443, so a plain request goes to the proxy.
      firstHop = Endpoint.of(proxy.host(), proxy.port());
      path = "http://" + server.authority() + path;
      // Tinyproxy closes each connection without saying so, which would fail the next request.
      headers.add(login(proxy)).set(HttpHeaderNames.CONNECTION, "close");
    }
    HttpResponse sent =
        client(server.tls(), firstHop, path)
            .execute(HttpRequest.of(headers.build(), HttpData.wrap(body)), options.build());
    IncomingResponse response = new IncomingResponse(sent, proxy, silenceLimit);
    if (proxy != null && !server.tls() && response.status() == HttpProxy.LOGIN_REQUIRED) {
      response.close();
      throw proxy.refusal(response.status());
    }
    return response;
  }

  private static void setHeaders(RequestHeadersBuilder request, Map<String, String> headers)
      throws OutboundException {
    for (Map.Entry<String, String> header : headers.entrySet()) {
      if (!HEADER_NAME.matcher(header.getKey()).matches()
          || !HEADER_VALUE.matcher(header.getValue()).matches()) {
        throw new OutboundException(
            Reason.MISCONFIGURED, "the header " + header.getKey() + " is not valid");
      }
      request.set(header.getKey(), header.getValue().strip());
    }
  }

  private static HttpHeaders login(HttpProxy proxy) {
    return proxy.login().isEmpty()
        ? HttpHeaders.of()
        : HttpHeaders.of(HttpHeaderNames.PROXY_AUTHORIZATION, proxy.authorization());
  }

  /**
   * Returns a client that sends {@code requestTarget} as it is. The library would normalize the
   * request's own path, which voids a signed address, and has no form for requests to a proxy.
   */
  private WebClient client(boolean tls, Endpoint server, String requestTarget) {
    return WebClient.builder(tls ? SessionProtocol.H1 : SessionProtocol.H1C, server)
        .factory(connections())
        .contextCustomizer(
            context -> context.setAdditionalRequestHeader(HttpHeaderNames.PATH, requestTarget))
        .build();
  }

  private synchronized ClientFactory connections() {
    if (connections == null) {
      // The library would make gauges for each trusted certificate, and warn that they collide.
      MeterRegistry noMeters = new CompositeMeterRegistry();
      noMeters.config().meterFilter(MeterFilter.deny());
      // Netty fails the connection whose lookup is rejected.
      Executor lookups =
          new ThreadPoolExecutor(
              0,
              MAX_LOOKUPS,
              1,
              TimeUnit.MINUTES,
              new SynchronousQueue<>(),
              runtime.threads("rhizome-lookup"));
      connections =
          ClientFactory.builder()
              .workerGroup(
                  EventLoopGroups.newEventLoopGroup(1, runtime.threads("rhizome-outbound")), true)
              .addressResolverGroupFactory(group -> new HostResolver(lookups))
              .proxyConfig(this::tunnel)
              .option(ClientFactoryOptions.CHANNEL_PIPELINE_CUSTOMIZER, TunnelWatcher::addTo)
              .meterRegistry(noMeters)
              .connectTimeout(CONNECT_LIMIT)
              .idleTimeout(IDLE_LIMIT)
              .http1HeaderNaming(OutboundHttp::capitalize)
              .http1MaxHeaderSize(MAX_HEADER_BYTES)
              .http1MaxChunkSize(CHUNK_BYTES)
              .build();
      if (closed) {
        // A request that comes after the end fails as one does that it cuts off.
        close();
      }
    }
    return connections;
  }

  /** Writes a header's name as in {@code Idempotency-Key}, because small servers compare case. */
  static String capitalize(CharSequence name) {
    return WORD_START.matcher(name).replaceAll(letter -> letter.group().toUpperCase(Locale.ROOT));
  }

  /** Returns the proxy that a TLS connection passes through with CONNECT. */
  private ProxyConfig tunnel(SessionProtocol protocol, Endpoint server) {
    try {
      HttpProxy proxy =
          protocol.isTls()
              ? proxies.proxyFor(ServerAddress.of(URI.create("https://" + server.authority())))
              : null;
      return proxy == null
          ? ProxyConfig.direct()
          : ProxyConfig.connect(
              InetSocketAddress.createUnresolved(proxy.host(), proxy.port()), login(proxy), false);
    } catch (OutboundException e) {
      throw new IllegalStateException("send() has checked the proxy of this server", e);
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    if (connections != null) {
      var _ = connections.closeAsync();
    }
  }
}
