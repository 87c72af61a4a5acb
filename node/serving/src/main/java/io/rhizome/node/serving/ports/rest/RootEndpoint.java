// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.google.common.base.Suppliers;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.serving.api.json.OpenApiDocument;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Serves the path index at {@code /} and {@code /openapi.json}, both without a key. Load balancers
 * probe {@code /} by default, some with {@code OPTIONS}. Browsers get the console instead of the
 * index.
 */
final class RootEndpoint {
  private static final String PATHS =
      """
      {"name":"rhizome","server":"/v2","models":"/v2/models","jobs":"/v1/jobs","metrics":"/metrics","openapi":"/openapi.json"}
      """;

  private static final String OLLAMA = "Ollama is running";

  private RootEndpoint() {}

  /**
   * Adds the paths, and the console's files.
   *
   * @param engines whether clients of Ollama find models here
   */
  static void addTo(ServerBuilder server, BooleanSupplier engines, Executor blocking) {
    // Made at the first request, so that a start does not load all messages.
    Supplier<CompletableFuture<byte[]>> openApi =
        Suppliers.memoize(() ->
            CompletableFuture.supplyAsync(
                () -> OpenApiDocument.read().toString().getBytes(StandardCharsets.UTF_8),
                blocking));
    server
        .route()
        .path("/")
        .methods(HttpMethod.GET, HttpMethod.HEAD, HttpMethod.OPTIONS)
        .build((ctx, request) -> serveRoot(ctx, request, engines));
    ConsoleFiles.addTo(server);
    RestServer.at(server, "/openapi.json", HttpMethod.GET, HttpMethod.HEAD)
        .build((ctx, request) ->
            HttpResponse.of(
                openApi
                    .get()
                    .thenApply(json -> HttpResponse.of(HttpStatus.OK, MediaType.JSON, json))));
  }

  private static HttpResponse serveRoot(
      ServiceRequestContext ctx, HttpRequest request, BooleanSupplier engines) throws Exception {
    String accepted = request.headers().get(HttpHeaderNames.ACCEPT, "");
    if (accepted.contains("text/html") && request.method() != HttpMethod.OPTIONS) {
      return ConsoleFiles.servePage(ctx, request);
    }
    // Ollama's clients ask for neither HTML nor JSON.
    return engines.getAsBoolean() && !accepted.contains("json")
        ? HttpResponse.of(HttpStatus.OK, MediaType.PLAIN_TEXT_UTF_8, OLLAMA)
        : HttpResponse.of(HttpStatus.OK, MediaType.JSON, PATHS);
  }
}
