// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.ports.rest;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.function.BooleanSupplier;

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
  static void addTo(ServerBuilder server, BooleanSupplier engines) {
    HttpData openApi = HttpData.wrap(openApi());
    server
        .route()
        .path("/")
        .methods(HttpMethod.GET, HttpMethod.HEAD, HttpMethod.OPTIONS)
        .build((ctx, request) -> serveRoot(ctx, request, engines));
    ConsoleFiles.addTo(server);
    RestServer.at(server, "/openapi.json", HttpMethod.GET, HttpMethod.HEAD)
        .build((ctx, request) -> HttpResponse.of(HttpStatus.OK, MediaType.JSON, openApi));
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

  private static byte[] openApi() {
    try (InputStream file = RootEndpoint.class.getResourceAsStream("/openapi.json")) {
      return Objects.requireNonNull(file, "openapi.json is in the jar").readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
