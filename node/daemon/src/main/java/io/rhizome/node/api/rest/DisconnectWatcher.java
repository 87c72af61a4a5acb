// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.rest;

import com.linecorp.armeria.common.ClosedSessionException;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;

/**
 * Aborts a response as soon as its HTTP/1 connection closes. Armeria would wait one more second,
 * during which a model or an engine works for a client that has left.
 */
final class DisconnectWatcher implements HttpService {
  private final HttpService service;

  DisconnectWatcher(HttpService service) {
    this.service = service;
  }

  @Override
  public HttpResponse serve(ServiceRequestContext ctx, HttpRequest request) throws Exception {
    HttpResponse response = service.serve(ctx, request);
    Channel channel = ctx.log().partial().channel();
    if (channel != null && !ctx.sessionProtocol().isMultiplex()) {
      ChannelFutureListener abort = closed -> response.abort(ClosedSessionException.get());
      channel.closeFuture().addListener(abort);
      var unused =
          response
              .whenComplete()
              .whenComplete((done, failure) -> channel.closeFuture().removeListener(abort));
    }
    return response;
  }
}
