// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.util.AsciiString;
import io.netty.util.AttributeKey;
import io.rhizome.node.protocol.RequestIds;
import io.rhizome.node.serving.response.Arrival;
import java.util.Objects;
import java.util.function.LongSupplier;

/** Gives each request an id, which replaces that of an engine in the answer. */
record RequestIdHeader(RequestIds ids, LongSupplier nanoClock)
    implements DecoratingHttpServiceFunction {
  static final AsciiString NAME = AsciiString.cached(RequestIds.HEADER);

  /** The header that Anthropic's clients read. */
  private static final AsciiString OF_ANTHROPIC = AsciiString.cached("request-id");

  private static final AttributeKey<Arrival> ARRIVAL =
      AttributeKey.valueOf(RequestIdHeader.class, "ARRIVAL");

  @Override
  public HttpResponse serve(HttpService delegate, ServiceRequestContext ctx, HttpRequest request)
      throws Exception {
    String id = ids.of(request.headers().get(NAME));
    ctx.setAttr(ARRIVAL, new Arrival(id, nanoClock.getAsLong()));
    ctx.setAdditionalResponseHeader(NAME, id);
    if (ctx.path().startsWith("/v1/messages")) {
      ctx.setAdditionalResponseHeader(OF_ANTHROPIC, id);
    }
    return delegate.serve(ctx, request);
  }

  static Arrival arrival(ServiceRequestContext ctx) {
    return Objects.requireNonNull(ctx.attr(ARRIVAL), "every request gets an id first");
  }
}
