// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.ports.rest;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.Message;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.util.TimeoutMode;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.Channel;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.text.MessageJson;
import io.rhizome.node.core.access.Permission;
import io.rhizome.node.request.api.LastResponse;
import io.rhizome.node.request.api.ServedModels;
import io.rhizome.node.request.api.json.SizeLimit;
import io.rhizome.node.request.ports.grpc.AdminChannels;
import io.rhizome.text.Excerpt;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The HTTP port while features add their routes to it.
 *
 * @param guard authorizes the routes of clients
 * @param admin authorizes the routes below {@code /admin/v1}, and handles their input and errors
 * @param channels reach the gRPC services that a route translates to
 * @param limit the size limit of a body
 * @param blocking runs short tasks that block
 */
public record RestRoutes(
    ServerBuilder server,
    RestGuard guard,
    AdminCalls admin,
    AdminChannels channels,
    ServedModels served,
    RestErrors errors,
    SizeLimit limit,
    InFlightBytes inFlight,
    Executor blocking) {
  /** Adds {@code GET /admin/v1/PATH}. */
  public void adminGet(String path, HttpService service) {
    RestServer.at(server, "/admin/v1/" + path, HttpMethod.GET)
        .build(RestServer.compressing(service));
  }

  /** Adds a target for Prometheus, whose text {@code metrics} renders without blocking. */
  public void metricsGet(String path, Supplier<CompletableFuture<String>> metrics) {
    RestServer.at(server, path, HttpMethod.GET, HttpMethod.HEAD)
        .build(RestServer.compressing(guard.of(Permission.OBSERVE, new MetricsEndpoint(metrics))));
  }

  /** Adds {@code POST /admin/v1/PATH}. */
  public void adminPost(String path, HttpService service) {
    RestServer.at(server, "/admin/v1/" + path, HttpMethod.POST).build(service);
  }

  /** Returns a service that answers a query for callers who may observe the mesh. */
  public HttpService observe(Function<JsonNode, CompletableFuture<JsonNode>> read) {
    return admin.guarded(Permission.OBSERVE, (ctx, query) -> read.apply(query));
  }

  /** Like {@link #observe(Function)}, for a query that may wait for peers up to {@code wait}. */
  public HttpService observe(Duration wait, Function<JsonNode, CompletableFuture<JsonNode>> read) {
    return admin.guarded(
        Permission.OBSERVE,
        (ctx, query) -> {
          ctx.setRequestTimeout(TimeoutMode.EXTEND, wait);
          return read.apply(query);
        });
  }

  /** Returns the node that the path names as <code>{node}</code>. */
  public static NodeId nodeInPath(ServiceRequestContext ctx) {
    String id = String.valueOf(ctx.pathParam("node"));
    try {
      return NodeId.parse(id);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "a node id has 52 base32 characters, not " + Excerpt.of(id), e);
    }
  }

  /**
   * Returns a channel that passes the request's proof of one call to the node in the path, and
   * lifts the request's timeout.
   */
  public Channel withProof(
      ServiceRequestContext ctx, MethodDescriptor<?, ?> method, Message request) {
    NodeId node = nodeInPath(ctx);
    ClientInterceptor proof = admin.passProof(ctx, method.getFullMethodName(), node, request);
    ctx.clearRequestTimeout();
    return ClientInterceptors.intercept(channels.to(node), proof);
  }

  /** Makes a gRPC call. Converts the response off the event loop, because it may be large. */
  public <Q, R extends Message> CompletableFuture<JsonNode> call(
      BiConsumer<Q, StreamObserver<R>> method, Q request) {
    return LastResponse.of(method, request).thenApplyAsync(MessageJson::of, blocking);
  }
}
