// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.feature;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.Message;
import com.linecorp.armeria.common.util.TimeoutMode;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.text.Excerpt;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The routes below {@code /admin/v1}, while features add theirs. The HTTP port implements it, and
 * handles each route's authorization, input and errors.
 */
public interface AdminRoutes {
  /** Handles a call on the event loop. An {@link IllegalArgumentException} rejects the input. */
  @FunctionalInterface
  interface Handler {
    /** Answers the query of a GET, or the body of a POST. */
    CompletableFuture<? extends JsonNode> handle(ServiceRequestContext ctx, JsonNode input);
  }

  /** Adds {@code GET /admin/v1/PATH}. */
  void adminGet(String path, HttpService service);

  /** Adds {@code POST /admin/v1/PATH}. */
  void adminPost(String path, HttpService service);

  /** Adds a target for Prometheus, whose text {@code metrics} renders without blocking. */
  void metricsGet(String path, Supplier<CompletableFuture<String>> metrics);

  /** Serves callers that have a permission, or an operator's proof for the method and path. */
  HttpService guarded(Permission permission, Handler handler);

  /** Serves any caller. The handler must not keep the parsed body after it returns. */
  HttpService open(Handler handler);

  /** Verifies and consumes an operator's proof of the request's method and path, or throws. */
  void requireProof(ServiceRequestContext ctx);

  /** Returns a channel to this node's own gRPC services. */
  Channel local();

  /** Returns a channel to the gRPC services of any node. */
  Channel to(NodeId node);

  /**
   * Returns a channel that passes the request's proof of one call to the node in the path, and
   * lifts the request's timeout.
   */
  Channel withProof(ServiceRequestContext ctx, MethodDescriptor<?, ?> method, Message request);

  /** Makes a gRPC call. Converts the response off the event loop, because it may be large. */
  <Q, R extends Message> CompletableFuture<JsonNode> call(
      BiConsumer<Q, StreamObserver<R>> method, Q request);

  /** Runs short tasks that block. */
  Executor blocking();

  /** Returns a service that answers a query for callers who may observe the mesh. */
  default HttpService observe(Function<JsonNode, CompletableFuture<JsonNode>> read) {
    return guarded(Permission.OBSERVE, (ctx, query) -> read.apply(query));
  }

  /** Like {@link #observe(Function)}, for a query that may wait for peers up to {@code wait}. */
  default HttpService observe(Duration wait, Function<JsonNode, CompletableFuture<JsonNode>> read) {
    return guarded(
        Permission.OBSERVE,
        (ctx, query) -> {
          ctx.setRequestTimeout(TimeoutMode.EXTEND, wait);
          return read.apply(query);
        });
  }

  /** Returns the node that the path names as <code>{node}</code>. */
  static NodeId nodeInPath(ServiceRequestContext ctx) {
    String id = String.valueOf(ctx.pathParam("node"));
    try {
      return NodeId.parse(id);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "a node id has 52 base32 characters, not " + Excerpt.of(id), e);
    }
  }
}
