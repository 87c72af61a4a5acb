// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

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
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.policy.access.PortAuthenticator;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.Reasons;
import io.rhizome.node.serving.api.openai.ApiStyle;
import io.rhizome.text.Excerpt;
import java.net.SocketAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies {@link PageRules} to a server, and answers preflight requests.
 *
 * <p>A caller that needs no key is refused for every other origin and for unknown hosts, which
 * prevents cross-site request forgery and DNS rebinding. For other callers the guard relies on
 * keys, and only rejects preflight requests, with the reason.
 */
public final class OriginGuard implements DecoratingHttpServiceFunction {
  private static final Logger log = LoggerFactory.getLogger(OriginGuard.class);
  private static final int MAX_LOGGED = 16;

  private final PageRules rules;
  private final Predicate<ServiceRequestContext> needsNoKey;
  private final BiFunction<ServiceRequestContext, ServingError, HttpResponse> errors;
  private final Set<String> logged = ConcurrentHashMap.newKeySet();

  /** The authority that passed last. Clients repeat theirs, so it is rarely parsed. */
  private volatile @Nullable String lastKnown;

  private OriginGuard(
      PageRules rules,
      Predicate<ServiceRequestContext> needsNoKey,
      BiFunction<ServiceRequestContext, ServingError, HttpResponse> errors) {
    this.rules = rules;
    this.needsNoKey = needsNoKey;
    this.errors = errors;
  }

  /** Guards all services of a node's server. */
  static void addTo(ServerBuilder server, RestServer.Settings settings, PortAuthenticator port) {
    boolean loopback = port.trustsLoopback() || !port.keysByDefault();
    new OriginGuard(
            PageRules.ofNode(settings.corsOrigins(), loopback, settings.ownNames()),
            ctx -> needsNoKey(ctx, loopback, port),
            RestErrors::respond)
        .decorate(server);
  }

  /** A caller of an open port that shows a key gets in only by that key, so it needs no check. */
  private static boolean needsNoKey(
      ServiceRequestContext ctx, boolean loopback, PortAuthenticator port) {
    SocketAddress source = RestGuard.source(ctx, port.local());
    return loopback
        ? port.local().includes(source)
        : port.access().isOpen()
            && !port.local().needsKey(source)
            && RestGuard.keyIn(ctx.request().headers()) == null;
  }

  /** Guards all services of {@code connect}, at which no caller needs a key. */
  public static void addToGateway(
      ServerBuilder server,
      PageRules rules,
      BiFunction<ServiceRequestContext, ServingError, HttpResponse> errors) {
    new OriginGuard(rules, ctx -> true, errors).decorate(server);
  }

  private void decorate(ServerBuilder server) {
    server.decorator(
        CorsService.builder(rules::allowsOrigin)
            .allowRequestMethods(
                HttpMethod.GET, HttpMethod.HEAD, HttpMethod.POST, HttpMethod.DELETE)
            .allowAllRequestHeaders(true)
            .exposeHeaders(
                InferEndpoint.JSON_BYTES,
                InferEndpoint.POLICY_AGE,
                HttpHeaderNames.RETRY_AFTER,
                HttpHeaderNames.SERVER_TIMING,
                ApiStyle.RETRY_MILLIS,
                Reasons.NAME,
                RequestIdHeader.NAME,
                AnsweringModel.NAME_HEADER,
                AnsweringModel.VERSION_HEADER,
                AnsweringModel.WEIGHTS_HEADER)
            .newDecorator());
    server.decorator(this);
  }

  @Override
  public HttpResponse serve(HttpService delegate, ServiceRequestContext ctx, HttpRequest request)
      throws Exception {
    String denialReason = denialReason(ctx, request.headers(), needsNoKey.test(ctx));
    return denialReason == null
        ? delegate.serve(ctx, request)
        : errors.apply(ctx, new ServingError(ErrorCode.FORBIDDEN, denialReason));
  }

  private @Nullable String denialReason(
      ServiceRequestContext ctx, RequestHeaders headers, boolean keyless) {
    String authority = headers.authority();
    if (keyless
        && authority != null
        && !isKnownAuthority(authority)
        && !rules.namesHostOfContainer(
            authority, !PortAuthenticator.isLoopback(ctx.remoteAddress()))) {
      return rules.gateway()
          ? "this endpoint is not called %s; call it by its IP address or as localhost, or pass --allow-host"
              .formatted(Excerpt.of(authority))
          : "no node is called %s here; call it %s, or add %s to its setting http.corsOrigins"
              .formatted(
                  Excerpt.of(authority),
                  rules.localApps()
                      ? "as localhost or 127.0.0.1"
                      : "by its IP address or with an API key",
                  Excerpt.of(ctx.request().scheme() + "://" + authority));
    }
    String origin = headers.get(HttpHeaderNames.ORIGIN);
    if (origin == null) {
      // Images, scripts and links are requested without an origin.
      return rules.gateway()
              && headers.get(HttpHeaderNames.SEC_FETCH_SITE, "none").endsWith("-site")
          ? "pages of other sites may not call this endpoint"
          : null;
    }
    // The console's own scripts name the origin of their page.
    boolean allowed =
        keyless
            ? rules.allowsOrigin(origin)
                || origin.equalsIgnoreCase("http://" + authority)
                || origin.equalsIgnoreCase("https://" + authority)
            : rules.isNamed(origin)
                || !headers.contains(HttpHeaderNames.ACCESS_CONTROL_REQUEST_METHOD);
    return allowed ? null : refusal(origin);
  }

  private String refusal(String origin) {
    String refusal =
        "pages of %s may not call this %s"
            .formatted(
                Excerpt.of(origin),
                rules.gateway()
                    ? "endpoint; pass --allow-origin to let them"
                    : "node; name the origin in http.corsOrigins");
    // Log the reason, because browsers hide the response.
    if (logged.size() < MAX_LOGGED && logged.add(origin)) {
      log.warn(refusal);
    }
    return refusal;
  }

  private boolean isKnownAuthority(String authority) {
    if (authority.equals(lastKnown)) {
      return true;
    }
    boolean known = rules.allowsAuthority(authority);
    if (known) {
      lastKnown = authority;
    }
    return known;
  }
}
