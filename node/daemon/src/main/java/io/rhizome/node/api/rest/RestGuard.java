// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.rest;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.util.AsciiString;
import io.netty.util.AttributeKey;
import io.rhizome.node.access.AccessException;
import io.rhizome.node.access.Caller;
import io.rhizome.node.access.KeyText;
import io.rhizome.node.access.Permission;
import io.rhizome.node.access.PortAuthenticator;
import io.rhizome.node.serving.ServingError;
import java.util.Objects;

/** Authorizes HTTP requests before their bodies are read. */
final class RestGuard {
  /** The alternative to the {@code authorization} header. */
  static final AsciiString API_KEY = AsciiString.cached("x-api-key");

  private static final AttributeKey<Caller> CALLER =
      AttributeKey.valueOf(RestGuard.class, "CALLER");

  private final PortAuthenticator authenticator;

  RestGuard(PortAuthenticator authenticator) {
    this.authenticator = authenticator;
  }

  /** Wraps a service so that it requires a permission. */
  HttpService of(Permission permission, HttpService service) {
    return (ctx, request) -> {
      RequestHeaders headers = request.headers();
      try {
        Caller caller =
            authenticator.require(
                permission,
                ctx.remoteAddress(),
                KeyText.fromHeaders(
                    headers.get(HttpHeaderNames.AUTHORIZATION), headers.get(API_KEY)),
                null);
        ctx.setAttr(CALLER, caller);
      } catch (AccessException e) {
        return RestErrors.respond(ctx, ServingError.of(e));
      }
      return service.serve(ctx, request);
    };
  }

  /** Returns the caller of an authorized request. */
  static Caller caller(ServiceRequestContext ctx) {
    return Objects.requireNonNull(ctx.attr(CALLER), "a guard comes first");
  }
}
