// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.connect;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.protocol.Reasons;
import io.rhizome.node.serving.api.openai.ApiRoute;
import io.rhizome.node.serving.api.openai.ApiStyle;

/** Renders the endpoint's own errors as a node does, in the format of the API that was called. */
final class LocalErrors {
  static final String GRPC_STATUS = "grpc-status";

  private LocalErrors() {}

  static boolean isGrpc(ServiceRequestContext ctx) {
    return ctx.request()
        .headers()
        .get(HttpHeaderNames.CONTENT_TYPE, "")
        .startsWith("application/grpc");
  }

  static HttpResponse response(ServiceRequestContext ctx, ServingError error) {
    if (isGrpc(ctx)) {
      return HttpResponse.of(
          ResponseHeaders.builder(200)
              .add(HttpHeaderNames.CONTENT_TYPE, "application/grpc")
              .add(grpcTrailers(error))
              .endOfStream(true)
              .build());
    }
    ApiStyle style = ApiRoute.of(ctx.path()).style();
    ResponseHeadersBuilder headers = ResponseHeaders.builder(error.code().http());
    style.errorHeaders(error).forEach(headers::add);
    return HttpResponse.of(headers.build(), HttpData.wrap(style.errorBody(error)));
  }

  static HttpHeaders grpcTrailers(ServingError error) {
    return HttpHeaders.builder()
        .addInt(GRPC_STATUS, error.code().grpc().value())
        .add(Reasons.NAME, error.reasonHeader())
        .add("grpc-message", error.message().replaceAll("[^ -~]|%", "?"))
        .build();
  }
}
