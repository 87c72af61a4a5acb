// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.serving.ingress.Ingress;
import io.rhizome.node.serving.ingress.RequestHints;
import io.rhizome.node.serving.ports.rest.connection.RestConnections;
import io.rhizome.node.serving.response.Arrival;
import org.jspecify.annotations.Nullable;

/**
 * Rejects inference requests of an overloaded node before their bodies are read. It stands behind
 * the {@link RestGuard}, so a caller without a key learns nothing of the load, and adds nothing to
 * its measure.
 */
final class OverloadGuard implements HttpService {
  private final Ingress ingress;
  private final HttpService service;

  OverloadGuard(Ingress ingress, HttpService service) {
    this.ingress = ingress;
    this.service = service;
  }

  /** Returns the rejection of a known caller's request, or null if the node takes it. */
  static @Nullable ServingError refusal(Ingress ingress, ServiceRequestContext ctx, Caller caller) {
    Arrival arrival = RequestIdHeader.arrival(ctx);
    return RestConnections.isExcess(ctx)
        ? ingress.rejectAsOverloaded(
            caller,
            arrival,
            new ServingError(ErrorCode.OVERLOADED, "this node has too many open connections"))
        : ingress.shed(caller, ctx.request().headers().get(RequestHints.CLASS), arrival);
  }

  @Override
  public HttpResponse serve(ServiceRequestContext ctx, HttpRequest request) throws Exception {
    ServingError refusal = refusal(ingress, ctx, RestGuard.caller(ctx));
    return refusal == null ? service.serve(ctx, request) : RestErrors.respond(ctx, refusal);
  }
}
