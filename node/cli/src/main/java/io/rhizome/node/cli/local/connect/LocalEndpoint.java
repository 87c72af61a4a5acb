// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.connect;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.client.entry.EntryDriver;
import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.serving.ports.rest.ContentGuard;
import io.rhizome.node.serving.ports.rest.OriginGuard;
import io.rhizome.node.serving.ports.rest.PageRules;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The local port, for HTTP/1.1, HTTP/2 and gRPC in plain text. It keeps a request's body in memory,
 * so that a {@link PassedRequest} can be sent again. Uploads and bodies that do not fit are passed
 * on as they arrive.
 */
final class LocalEndpoint implements AutoCloseable {
  /** The default of a node's {@code request.maxBytes}, with room for gRPC's framing. */
  private static final long MAX_BODY_BYTES = 17 << 20;

  /** A quarter of the command's heap. */
  private static final long MAX_BUFFERED_BYTES = 64 << 20;

  /** Bounds what streams keep so that another entry can continue them. */
  private static final long MAX_KEPT_BYTES = 32 << 20;

  private static final int MAX_CONNECTIONS = 1_024;
  private static final int MAX_HEADER_BYTES = 16 << 10;

  /** As on a node: clients must not send a request on a connection that is being closed. */
  private static final Duration IDLE_LIMIT = Duration.ofMinutes(65);

  private final EntryDriver<EntryConnection> entries;
  private final AtomicLong bufferedBytes = new AtomicLong();
  private final InFlightBytes keptBytes = new InFlightBytes(MAX_KEPT_BYTES, System::nanoTime);
  private final Server server;

  private LocalEndpoint(
      InetSocketAddress address, PageRules pages, EntryDriver<EntryConnection> entries) {
    this.entries = entries;
    ServerBuilder builder =
        Server.builder()
            .http(address)
            .disableServerHeader()
            .maxNumConnections(MAX_CONNECTIONS)
            .http1MaxHeaderSize(MAX_HEADER_BYTES)
            .idleTimeout(IDLE_LIMIT)
            .requestTimeoutMillis(0)
            .maxRequestLength(0)
            .serviceUnder("/", this::serve);
    OriginGuard.addToGateway(builder, pages, LocalErrors::response);
    // A stolen entry node could otherwise serve a page at this origin.
    server = ContentGuard.addTo(builder).build();
  }

  /** Starts the endpoint, and blocks until it listens. */
  static LocalEndpoint start(
      InetSocketAddress address, PageRules pages, EntryDriver<EntryConnection> entries)
      throws IOException {
    LocalEndpoint endpoint = new LocalEndpoint(address, pages, entries);
    try {
      endpoint.server.start().join();
    } catch (CompletionException e) {
      throw new IOException(
          "cannot listen on %s:%d: %s; name another address with --listen"
              .formatted(
                  address.getHostString(), address.getPort(), ApiErrors.unwrap(e).getMessage()),
          e);
    }
    return endpoint;
  }

  int port() {
    return Objects.requireNonNull(server.activePort()).localAddress().getPort();
  }

  private HttpResponse serve(ServiceRequestContext ctx, HttpRequest request) {
    long length = request.headers().contentLength();
    if (PassedRequest.isUpload(ctx) || length > MAX_BODY_BYTES) {
      return PassedRequest.send(entries, keptBytes, ctx, request, null);
    }
    AtomicLong held = new AtomicLong();
    var _ = ctx.log().whenComplete().thenRun(() -> bufferedBytes.addAndGet(-held.get()));
    if (length >= 0 && !reserve(held, length)) {
      return PassedRequest.send(entries, keptBytes, ctx, request, null);
    }
    BodyOfUnknownLength.Sender sender =
        (passed, body) -> PassedRequest.send(entries, keptBytes, ctx, passed, body);
    CompletableFuture<HttpResponse> sent =
        length >= 0
            ? request.aggregate().thenApply(whole -> sender.send(request, whole.content().array()))
            : BodyOfUnknownLength.send(
                request,
                ctx.eventLoop(),
                more -> held.get() + more <= MAX_BODY_BYTES && reserve(held, more),
                sender);
    return HttpResponse.of(
        sent.exceptionally(failure ->
            LocalErrors.response(
                ctx,
                new ServingError(
                    ErrorCode.CANCELLED, "the request ended before its body was read"))));
  }

  private boolean reserve(AtomicLong held, long bytes) {
    if (bufferedBytes.addAndGet(bytes) > MAX_BUFFERED_BYTES) {
      bufferedBytes.addAndGet(-bytes);
      return false;
    }
    held.addAndGet(bytes);
    return true;
  }

  @Override
  public void close() {
    var _ = server.closeAsync();
  }
}
