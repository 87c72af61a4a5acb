// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.HttpStatusException;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.file.HttpFile;
import com.linecorp.armeria.server.file.MediaTypeResolver;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Serves the console's static files from the class path. The files hold no data and need no key.
 */
final class ConsoleFiles {
  private static final ClassLoader LOADER = ConsoleFiles.class.getClassLoader();
  private static final Pattern OWN_FILE = Pattern.compile("(/[a-z-]+){1,2}\\.(js|css|svg)");

  private static final Pattern OWN_PATH =
      Pattern.compile("/(docs|console" + OWN_FILE.pattern() + ")?");
  private static final HttpHeaders HEADERS =
      HttpHeaders.builder()
          .add(
              HttpHeaderNames.CONTENT_SECURITY_POLICY,
              "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
          .add(HttpHeaderNames.X_CONTENT_TYPE_OPTIONS, "nosniff")
          .add(HttpHeaderNames.CACHE_CONTROL, "no-cache")
          .add(HttpHeaderNames.VARY, "accept")
          .build();

  private static final Map<String, String> LIBRARIES =
      Map.of(
          "/lib/preact.js", library("org.webjars.npm", "webjars", "preact", "dist/preact.umd.js"),
          "/lib/hooks.js",
              library("org.webjars.npm", "webjars", "preact", "hooks/dist/hooks.umd.js"),
          "/lib/htm.js", library("org.mvnpm", "_static", "htm", "dist/htm.umd.js"),
          "/lib/markdown.js",
              library("org.webjars.npm", "webjars", "markdown-it", "dist/markdown-it.min.js"),
          "/lib/diff.js", library("org.mvnpm", "_static", "diff", "dist/diff.min.js"));

  /** The files that were requested. Absent files get no entry, so the jars bound the size. */
  private static final Map<String, HttpFile> FILES = new ConcurrentHashMap<>();

  private ConsoleFiles() {}

  /** Adds the scripts, styles and images below {@code /console/}, and the page {@code /docs}. */
  static void addTo(ServerBuilder server) {
    server
        .route()
        .pathPrefix("/console/")
        .methods(HttpMethod.GET, HttpMethod.HEAD)
        .build((ctx, request) -> serve(resourceFor(ctx.mappedPath()), ctx, request));
    // The page's links are relative, so they would break below a trailing slash.
    RestServer.at(server, "/docs", HttpMethod.GET, HttpMethod.HEAD)
        .build((ctx, request) ->
            ctx.path().endsWith("/")
                ? HttpResponse.ofRedirect("../docs")
                : serve("console/docs/index.html", ctx, request));
  }

  /** Returns whether a path is that of a page or a file of the console. */
  static boolean isOwnPath(String path) {
    return OWN_PATH.matcher(path).matches();
  }

  /** Serves the console's HTML page. */
  static HttpResponse servePage(ServiceRequestContext ctx, HttpRequest request) throws Exception {
    return serve("console/index.html", ctx, request);
  }

  private static String resourceFor(String path) {
    if (!OWN_FILE.matcher(path).matches()) {
      throw HttpStatusException.of(HttpStatus.NOT_FOUND);
    }
    return LIBRARIES.getOrDefault(path, "console" + path);
  }

  private static HttpResponse serve(String resource, ServiceRequestContext ctx, HttpRequest request)
      throws Exception {
    HttpFile file = FILES.computeIfAbsent(resource, ConsoleFiles::read);
    if (file == null) {
      throw HttpStatusException.of(HttpStatus.NOT_FOUND);
    }
    return file.asService().serve(ctx, request);
  }

  /** Reads a resource into memory, or returns null if it does not exist. */
  private static @Nullable HttpFile read(String resource) {
    try (InputStream in = LOADER.getResourceAsStream(resource)) {
      if (in == null) {
        return null;
      }
      MediaType type = MediaTypeResolver.ofDefault().guessFromPath(resource, null);
      return HttpFile.builder(HttpData.wrap(in.readAllBytes()))
          .contentType(Objects.requireNonNull(type, resource))
          .addHeaders(HEADERS)
          .build();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the resource name of a file in a library's jar, whose version only the pom states. */
  private static String library(String group, String directory, String artifact, String file) {
    String descriptor = "META-INF/maven/%s/%s/pom.properties".formatted(group, artifact);
    try (InputStream in = LOADER.getResourceAsStream(descriptor)) {
      Properties pom = new Properties();
      pom.load(Objects.requireNonNull(in, descriptor + " is not on the class path"));
      return String.join(
          "/", "META-INF/resources", directory, artifact, pom.getProperty("version"), file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
