// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.StatusRuntimeException;
import io.netty.channel.Channel;
import io.netty.util.AsciiString;
import io.netty.util.AttributeKey;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.policy.access.ClientCredentials;
import io.rhizome.node.policy.access.KeyText;
import io.rhizome.node.policy.access.LocalCallers;
import io.rhizome.node.policy.access.PortAuthenticator;
import io.rhizome.node.policy.access.ProxiedAddress;
import io.rhizome.text.InputException;
import java.net.SocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Authorizes HTTP requests before their bodies are read. */
public final class RestGuard {
  /** The alternative to the {@code authorization} header. */
  static final AsciiString API_KEY = AsciiString.cached("x-api-key");

  private static final List<AsciiString> PROXY_HEADERS =
      LocalCallers.PROXY_HEADERS.stream().map(AsciiString::cached).toList();

  /** The source of a connection's requests, unless they have a forwarding header. */
  private static final AttributeKey<SocketAddress> SOURCE =
      AttributeKey.valueOf(RestGuard.class, "SOURCE");

  private static final AttributeKey<Caller> CALLER =
      AttributeKey.valueOf(RestGuard.class, "CALLER");

  private static final AttributeKey<ClientCredentials> CREDENTIALS =
      AttributeKey.valueOf(RestGuard.class, "CREDENTIALS");

  private final PortAuthenticator authenticator;
  private final OperatorProofs proofs;
  private final InFlightBytes unknownCallers;

  RestGuard(PortAuthenticator authenticator, OperatorProofs proofs, LongSupplier nanoClock) {
    this.proofs = proofs;
    this.authenticator = authenticator;
    unknownCallers = InFlightBytes.forUnknownCallers(BodyReader.MAX_UNKNOWN_BYTES, nanoClock);
  }

  /**
   * Returns the memory budget of bodies that carry their own proof, until it is checked. It is
   * separate, so that callers without a key cannot take the memory of those with one.
   */
  InFlightBytes unknownCallers() {
    return unknownCallers;
  }

  /** Wraps a service so that it requires a permission, or an operator's proof. */
  public HttpService of(Permission permission, HttpService service) {
    return (ctx, request) -> {
      try {
        ClientCredentials credentials =
            AdminCalls.hasProof(ctx) ? ofOperator(ctx) : credentials(ctx, request.headers());
        ctx.setAttr(CALLER, credentials.require(permission));
        ctx.setAttr(CREDENTIALS, credentials);
      } catch (AccessException e) {
        return RestErrors.respond(ctx, e.error());
      } catch (StatusRuntimeException e) {
        return RestErrors.respond(ctx, AdminCalls.errorOf(e.getStatus()));
      } catch (InputException e) {
        return RestErrors.respond(
            ctx, new ServingError(ErrorCode.INVALID, String.valueOf(e.getMessage())));
      }
      return service.serve(ctx, request);
    };
  }

  /** Verifies and consumes the proof of the request's method and path. */
  void requireProof(ServiceRequestContext ctx) {
    AdminCalls.requireOk(AdminCalls.proof(ctx).verify(proofs, ctx.method() + " " + ctx.path()));
  }

  private ClientCredentials ofOperator(ServiceRequestContext ctx) {
    requireProof(ctx);
    return ClientCredentials.ofOperator(authenticator, ctx.remoteAddress());
  }

  /** Returns the credentials in a request's headers, unchecked. */
  ClientCredentials credentials(ServiceRequestContext ctx, RequestHeaders headers) {
    return credentials(ctx, keyIn(headers));
  }

  static @Nullable String keyIn(RequestHeaders headers) {
    return KeyText.fromHeaders(headers.get(HttpHeaderNames.AUTHORIZATION), headers.get(API_KEY));
  }

  /** Returns the credentials of a client that showed this key, unchecked. */
  ClientCredentials credentials(ServiceRequestContext ctx, @Nullable String key) {
    return new ClientCredentials(authenticator, source(ctx, authenticator.local()), key, null);
  }

  /** Returns the credentials of an authorized request. */
  public static ClientCredentials credentials(ServiceRequestContext ctx) {
    return Objects.requireNonNull(ctx.attr(CREDENTIALS), "a guard comes first");
  }

  /**
   * Returns whether an authorized request is that of a program on this machine, without a key. Only
   * a port that trusts loopback can tell, because no other keeps out the pages in a browser here.
   * Pages of {@code http.corsOrigins} do not count, because they were let in for inference.
   */
  public static boolean isOnThisMachine(ServiceRequestContext ctx) {
    PortAuthenticator port = credentials(ctx).port();
    RequestHeaders headers = ctx.request().headers();
    return PageRules.isOfLocalApp(headers.get(HttpHeaderNames.ORIGIN), headers.authority())
        && (port.trustsLoopback() || !port.keysByDefault())
        && caller(ctx).role() == null
        && PortAuthenticator.isLoopback(source(ctx, port.local()));
  }

  /** Returns a request's source: a {@link ProxiedAddress} if a reverse proxy has passed it on. */
  static SocketAddress source(ServiceRequestContext ctx, LocalCallers callers) {
    RequestHeaders headers = ctx.request().headers();
    for (AsciiString name : PROXY_HEADERS) {
      if (headers.contains(name)) {
        return new ProxiedAddress(ctx.remoteAddress());
      }
    }
    Channel connection = ctx.log().partial().channel();
    SocketAddress source = connection == null ? null : connection.attr(SOURCE).get();
    if (source == null) {
      source = callers.sourceOf(ctx.remoteAddress(), ctx.localAddress());
      if (connection != null) {
        connection.attr(SOURCE).set(source);
      }
    }
    return source;
  }

  static boolean isAuthorized(ServiceRequestContext ctx) {
    return ctx.attr(CALLER) != null;
  }

  /** Returns the caller of an authorized request. */
  public static Caller caller(ServiceRequestContext ctx) {
    return Objects.requireNonNull(ctx.attr(CALLER), "a guard comes first");
  }
}
