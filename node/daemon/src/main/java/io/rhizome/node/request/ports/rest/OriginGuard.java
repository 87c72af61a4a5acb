// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.ports.rest;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.cors.CorsService;
import io.netty.util.NetUtil;
import io.rhizome.node.core.access.PortAuthenticator;
import io.rhizome.node.protocol.Reasons;
import io.rhizome.node.request.serving.reply.ErrorCode;
import io.rhizome.node.request.serving.reply.ServingError;
import io.rhizome.text.Excerpt;
import java.net.InetAddress;
import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restricts browser access to the origins in {@code http.corsOrigins} and, on a loopback port, to
 * local origins.
 *
 * <p>A loopback port requires no key, so it rejects all requests from other origins and for unknown
 * hosts, which prevents cross-site request forgery and DNS rebinding. Other ports rely on keys and
 * only reject preflight requests, with the reason.
 */
final class OriginGuard implements DecoratingHttpServiceFunction {
  private static final Logger log = LoggerFactory.getLogger(OriginGuard.class);
  private static final int MAX_LOGGED = 16;

  private final List<String> origins;
  private final boolean loopback;
  private final Set<String> logged = ConcurrentHashMap.newKeySet();

  /** The authority that passed last. Clients repeat theirs, so it is rarely parsed. */
  private volatile @Nullable String lastKnown;

  private OriginGuard(List<String> origins, boolean loopback) {
    this.origins = List.copyOf(origins);
    this.loopback = loopback;
  }

  /**
   * Guards all services of a server.
   *
   * @param origins {@code http.corsOrigins}; {@code *} stands for all
   * @param loopback whether callers on loopback need no key at this port
   */
  static void addTo(ServerBuilder server, List<String> origins, boolean loopback) {
    OriginGuard guard = new OriginGuard(origins, loopback);
    server.decorator(
        CorsService.builder(origin -> guard.mayCall(origin, loopback))
            .allowRequestMethods(HttpMethod.GET, HttpMethod.POST)
            .allowAllRequestHeaders(true)
            .exposeHeaders(
                InferEndpoint.JSON_BYTES,
                InferEndpoint.POLICY_AGE,
                HttpHeaderNames.RETRY_AFTER,
                Reasons.NAME)
            .newDecorator());
    server.decorator(guard);
  }

  @Override
  public HttpResponse serve(HttpService delegate, ServiceRequestContext ctx, HttpRequest request)
      throws Exception {
    RequestHeaders headers = request.headers();
    String authority = headers.authority();
    boolean local = loopback && PortAuthenticator.isLoopback(ctx.remoteAddress());
    if (local && authority != null && !isKnownAuthority(authority)) {
      return refuse(
          ctx,
          "no node is called %s here; call it as localhost or 127.0.0.1, or name the origin in http.corsOrigins"
              .formatted(Excerpt.of(authority)));
    }
    String origin = headers.get(HttpHeaderNames.ORIGIN);
    boolean preflight = headers.contains(HttpHeaderNames.ACCESS_CONTROL_REQUEST_METHOD);
    if (origin != null && (local || preflight) && !mayCall(origin, local)) {
      String refusal =
          "pages of %s may not call this node; name the origin in http.corsOrigins"
              .formatted(Excerpt.of(origin));
      // Log the reason, because browsers hide the response.
      if (logged.size() < MAX_LOGGED && logged.add(origin)) {
        log.warn(refusal);
      }
      return refuse(ctx, refusal);
    }
    return delegate.serve(ctx, request);
  }

  private static HttpResponse refuse(ServiceRequestContext ctx, String why) {
    return RestErrors.respond(ctx, new ServingError(ErrorCode.FORBIDDEN, why));
  }

  private boolean mayCall(String origin, boolean local) {
    return origins.contains("*")
        || origins.stream().anyMatch(origin::equalsIgnoreCase)
        || (local && isLoopback(host(origin)));
  }

  private boolean isKnownAuthority(String authority) {
    if (authority.equals(lastKnown)) {
      return true;
    }
    boolean known = isKnownHost(host("//" + authority));
    if (known) {
      lastKnown = authority;
    }
    return known;
  }

  private boolean isKnownHost(@Nullable String host) {
    return origins.contains("*")
        || isLoopback(host)
        || origins.stream().anyMatch(known -> Objects.equals(host, host(known)));
  }

  private static boolean isLoopback(@Nullable String host) {
    if (host == null) {
      return false;
    }
    InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
    return address != null
        ? address.isLoopbackAddress()
        : host.equals("localhost") || host.endsWith(".localhost");
  }

  /** Returns a URL's host in lower case, or null. */
  private static @Nullable String host(String url) {
    try {
      String host = URI.create(url).getHost();
      return host == null ? null : host.toLowerCase(Locale.ROOT);
    } catch (IllegalArgumentException e) {
      return null;
    }
  }
}
