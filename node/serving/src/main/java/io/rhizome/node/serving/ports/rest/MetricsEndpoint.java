// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;

/** Serves metrics to Prometheus. */
final class MetricsEndpoint implements HttpService {
  private static final MediaType TEXT = MediaType.parse("text/plain; version=0.0.4; charset=utf-8");

  private final Supplier<CompletableFuture<String>> metrics;

  /**
   * Creates the endpoint.
   *
   * @param metrics renders the Prometheus text format 0.0.4 on another thread
   */
  MetricsEndpoint(Supplier<CompletableFuture<String>> metrics) {
    this.metrics = metrics;
  }

  @Override
  public HttpResponse serve(ServiceRequestContext ctx, HttpRequest request) {
    try {
      return HttpResponse.of(
          metrics.get().thenApply(text -> HttpResponse.of(HttpStatus.OK, TEXT, text)));
    } catch (RejectedExecutionException e) {
      return RestErrors.respond(
          new ServingError(ErrorCode.OVERLOADED, "too many calls wait for a thread"));
    }
  }
}
