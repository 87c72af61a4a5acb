// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.common.ClosedSessionException;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.util.concurrent.CompletableFuture;

/**
 * Aborts a response as soon as its HTTP/1 connection closes. Armeria would wait one more second,
 * during which a model or an engine works for a client that has left.
 */
final class DisconnectWatcher implements HttpService {
  private final HttpService service;

  DisconnectWatcher(HttpService service) {
    this.service = service;
  }

  /** Returns the response of a future, and cancels the call if the client leaves before its end. */
  static HttpResponse cancelling(CompletableFuture<HttpResponse> answer, StreamHandle call) {
    HttpResponse response = HttpResponse.of(answer);
    var _ =
        response
            .whenComplete()
            .whenComplete((done, failure) -> {
              if (failure != null) {
                call.cancel();
              }
            });
    return response;
  }

  @Override
  public HttpResponse serve(ServiceRequestContext ctx, HttpRequest request) throws Exception {
    HttpResponse response = service.serve(ctx, request);
    Channel channel = ctx.log().partial().channel();
    if (channel != null && !ctx.sessionProtocol().isMultiplex()) {
      ChannelFutureListener abort = closed -> response.abort(ClosedSessionException.get());
      channel.closeFuture().addListener(abort);
      var _ =
          response
              .whenComplete()
              .whenComplete((done, failure) -> channel.closeFuture().removeListener(abort));
    }
    return response;
  }
}
