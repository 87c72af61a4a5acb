// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.encoding.StreamEncoderFactories;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceBindingBuilder;
import com.linecorp.armeria.server.ServiceConfig;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.encoding.EncodingService;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.mesh.identity.ShownCertificates;
import io.rhizome.node.policy.access.PortAuthenticator;
import io.rhizome.node.serving.api.ModelControl;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.api.VisibleModels;
import io.rhizome.node.serving.api.json.SizeLimit;
import io.rhizome.node.serving.api.openai.LanguageModels;
import io.rhizome.node.serving.api.openai.TaskRoute;
import io.rhizome.node.serving.api.openai.TeiRequest;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.engine.EnginePaths;
import io.rhizome.node.serving.ingress.Ingress;
import io.rhizome.node.serving.ports.grpc.AdminChannels;
import io.rhizome.node.serving.ports.rest.connection.RestConnections;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The public HTTP port, HTTP/1.1 and HTTP/2, in plain text or over TLS. */
public final class RestServer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RestServer.class);
  private static final int MIN_COMPRESSED_BYTES = 1024;
  private static final long CUT_OFF_FACTOR = 4;
  private static final Duration QUIET = Duration.ofMillis(20);
  private static final Duration STOP_LIMIT = Duration.ofSeconds(10);
  private static final Duration GRACE = Duration.ofSeconds(5);

  private final Server server;
  private final AtomicBoolean draining;
  private final LongSupplier nanoClock;
  private CompletableFuture<?> stopped = CompletableFuture.completedFuture(null);

  /**
   * The server's settings.
   *
   * @param defaultTimeout the timeout for requests without a deadline
   * @param maxBytes the maximum body size after decompression
   * @param corsOrigins the allowed browser origins, {@code *} for all
   * @param ownNames accepts the host names of this node, in lower case
   * @param tls supplies the certificate for each connection; null for plaintext
   */
  public record Settings(
      Duration defaultTimeout,
      int maxBytes,
      List<String> corsOrigins,
      Predicate<String> ownNames,
      @Nullable Supplier<ShownCertificates> tls) {
    public Settings {
      corsOrigins = List.copyOf(corsOrigins);
    }
  }

  private RestServer(Server server, AtomicBoolean draining, LongSupplier nanoClock) {
    this.server = server;
    this.draining = draining;
    this.nanoClock = nanoClock;
  }

  /**
   * Starts a server and blocks until it listens.
   *
   * @param features each adds its routes
   * @param ready whether this node is serving
   * @param metrics renders the Prometheus metrics
   * @param blocking parses large JSON bodies and renders metrics
   * @throws IOException if the address cannot be bound
   */
  public static RestServer start(
      InetSocketAddress address,
      Settings settings,
      PortAuthenticator authenticator,
      Ingress ingress,
      Serving serving,
      ServedModels served,
      ModelControl control,
      AdminChannels channels,
      OperatorProofs proofs,
      List<Consumer<RestRoutes>> features,
      BooleanSupplier ready,
      Supplier<String> metrics,
      EventLoops loops,
      Executor blocking)
      throws IOException {
    SizeLimit limit = new SizeLimit(settings.maxBytes(), "request.maxBytes");
    RestErrors errors = new RestErrors(limit);
    ServerBuilder builder = base(address, settings, authenticator, loops).errorHandler(errors);
    RestGuard guard = new RestGuard(authenticator, proofs, loops.runtime()::nanos);
    InferEndpoint.Dependencies parts =
        new InferEndpoint.Dependencies(
            ingress,
            authenticator.access(),
            serving,
            served,
            new ParserThreads(loops, blocking),
            errors,
            limit);
    InferEndpoint infer = new InferEndpoint(parts);
    for (String version : new String[] {"", "/versions/{version}"}) {
      at(builder, "/v2/models/{model}" + version + "/infer", HttpMethod.POST)
          .build(
              compressing(
                  guard.of(
                      Permission.INFER, new OverloadGuard(ingress, new DisconnectWatcher(infer)))));
    }
    HttpService vision = new DisconnectWatcher(new VisionEndpoint(guard, parts));
    for (String path : new String[] {"detection", "custom/{model}"}) {
      at(builder, "/v1/vision/" + path, HttpMethod.POST).build(vision);
    }
    LanguageModels models =
        new LanguageModels(
            served, authenticator.access(), serving.engineNames(), serving.engineDetails());
    HttpService engines =
        guard.of(
            Permission.INFER,
            new OverloadGuard(ingress, new DisconnectWatcher(new EngineEndpoint(parts, models))));
    builder
        .route()
        .pathPrefix("/v1/")
        .exclude("prefix:/v1/jobs")
        .exclude("prefix:/v1/vision")
        .exclude("prefix:" + Signposts.OLLAMA_BELOW_V1)
        .exclude("regex:^" + Signposts.BATCHES + "$")
        .methods(HttpMethod.POST)
        .build(engines);
    at(builder, "/v1/responses/{id}", HttpMethod.GET, HttpMethod.DELETE).build(engines);
    at(builder, "/v1/responses/{id}/input_items", HttpMethod.GET).build(engines);
    for (String path : EnginePaths.OLLAMA) {
      at(builder, path, HttpMethod.POST).build(engines);
    }
    for (String path : EnginePaths.LLAMA_CPP) {
      at(builder, path, HttpMethod.POST).build(engines);
    }
    for (String path : TaskRoute.OTHER_RERANK_PATHS) {
      at(builder, path, HttpMethod.POST).build(engines);
    }
    at(builder, TeiRequest.EMBED, HttpMethod.POST).build(engines);
    at(builder, TeiRequest.COHERE_EMBED, HttpMethod.POST).build(engines);
    new LanguageModelEndpoints(guard, models).addTo(builder);
    RootEndpoint.addTo(builder, models::hasEngines, blocking);
    new ModelEndpoints(
            guard,
            new VisibleModels(served, authenticator.access()),
            ingress,
            control,
            ready,
            serving.inFlightBytes(),
            errors)
        .addTo(builder);
    AdminCalls admin = new AdminCalls(guard, proofs, serving.inFlightBytes(), errors);
    RestRoutes routes =
        new RestRoutes(
            builder,
            guard,
            admin,
            channels,
            served,
            errors,
            limit,
            serving.inFlightBytes(),
            blocking);
    features.forEach(feature -> feature.accept(routes));
    routes.metricsGet("/metrics", () -> CompletableFuture.supplyAsync(metrics, blocking));
    OriginGuard.addTo(builder, settings, authenticator);
    AtomicBoolean draining = new AtomicBoolean();
    builder.decorator((delegate, ctx, request) -> {
      RestConnections.closeUnlessKept(ctx);
      return draining.get() ? rejectDraining(ctx) : delegate.serve(ctx, request);
    });
    builder.decorator(new RequestIdHeader(serving.requestIds(), loops.runtime()::nanos));
    Server server = ContentGuard.addTo(builder).build();
    try {
      server.start().join();
    } catch (CompletionException e) {
      throw new IOException("Failed to bind to address " + address, e.getCause());
    }
    return new RestServer(server, draining, loops.runtime()::nanos);
  }

  private static ServerBuilder base(
      InetSocketAddress address, Settings settings, PortAuthenticator port, EventLoops loops) {
    return RestConnections.accept(
            address, settings.tls(), port.trustsLoopback() ? port.local()::includes : null, loops)
        .disableServerHeader()
        // Body readers enforce their own limits with a readable error. Above this hard limit the
        // connection is closed.
        .maxRequestLength((long) settings.maxBytes() * CUT_OFF_FACTOR)
        // Routes whose work has a deadline of its own clear this once the request has arrived.
        .requestTimeout(settings.defaultTimeout().plus(GRACE))
        // RestErrors answers and logs failures. Armeria would also log each time-out's stack trace.
        .unloggedExceptionsReportInterval(Duration.ZERO)
        .gracefulShutdownTimeout(QUIET, STOP_LIMIT)
        // A no-op registry per server: two nodes in one process would collide in a shared one.
        .meterRegistry(new CompositeMeterRegistry());
  }

  /** Starts a route that also matches with a trailing slash, which proxies and users add. */
  public static ServiceBindingBuilder at(ServerBuilder server, String path, HttpMethod... methods) {
    return server.route().path(path).path(path + "/").methods(methods);
  }

  /**
   * Compresses long answers for clients that accept it. Only for services whose answers may be
   * large: Triton's asynchronous client accepts compressed metadata, but cannot read it.
   */
  public static HttpService compressing(HttpService service) {
    return EncodingService.builder()
        .encoderFactories(StreamEncoderFactories.GZIP, StreamEncoderFactories.DEFLATE)
        .encodableContentTypes(type -> true)
        .minBytesToForceChunkedEncoding(MIN_COMPRESSED_BYTES)
        .build(service);
  }

  /** Returns the {@linkplain #operation operations} that the server answers. */
  public List<String> operations() {
    return server.serviceConfigs().stream()
        .map(ServiceConfig::route)
        .flatMap(route ->
            route.methods().stream()
                .filter(method -> method != HttpMethod.HEAD && method != HttpMethod.OPTIONS)
                .map(method -> operation(method.name(), route.patternString())))
        .toList();
  }

  /** Names a route as {@code GET /v1/jobs/*}: without names of parameters or a trailing slash. */
  public static String operation(String method, String path) {
    return method.toUpperCase(Locale.ROOT)
        + " "
        + path.replaceAll("/[{:*][^/]*", "/*").replaceAll("(?<=.)/$", "");
  }

  /** Returns the bound port. */
  public int port() {
    return Objects.requireNonNull(server.activePort()).localAddress().getPort();
  }

  /** Rejects a request that arrives while the server is draining. */
  private static HttpResponse rejectDraining(ServiceRequestContext ctx) {
    var _ = ctx.initiateConnectionShutdown();
    return RestErrors.respond(
        ctx, new ServingError(ErrorCode.UNAVAILABLE, "the node is draining; ask another"));
  }

  /** Stops accepting requests. Running requests continue. */
  public void shutdown() {
    draining.set(true);
    stopped = server.stop();
  }

  /** Waits for running requests until a {@link System#nanoTime()} deadline. */
  public void awaitEnd(long atNanos) throws InterruptedException {
    try {
      stopped.get(Math.max(0, atNanos - nanoClock.getAsLong()), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      log.warn("requests over REST were cut off");
    } catch (ExecutionException e) {
      log.warn("the HTTP port did not stop cleanly", e.getCause());
    }
  }

  @Override
  public void close() {
    server.close();
  }
}
