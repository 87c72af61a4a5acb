// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.Message;
import com.linecorp.armeria.common.HttpMethod;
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
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.serving.api.LastResponse;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.api.json.SizeLimit;
import io.rhizome.node.serving.ports.grpc.AdminChannels;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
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
    Executor blocking)
    implements AdminRoutes {
  @Override
  public void adminGet(String path, HttpService service) {
    RestServer.at(server, "/admin/v1/" + path, HttpMethod.GET)
        .build(RestServer.compressing(service));
  }

  @Override
  public void metricsGet(String path, Supplier<CompletableFuture<String>> metrics) {
    RestServer.at(server, path, HttpMethod.GET, HttpMethod.HEAD)
        .build(RestServer.compressing(guard.of(Permission.OBSERVE, new MetricsEndpoint(metrics))));
  }

  @Override
  public void adminPost(String path, HttpService service) {
    RestServer.at(server, "/admin/v1/" + path, HttpMethod.POST).build(service);
  }

  @Override
  public Channel withProof(
      ServiceRequestContext ctx, MethodDescriptor<?, ?> method, Message request) {
    NodeId node = AdminRoutes.nodeInPath(ctx);
    ClientInterceptor proof = admin.passProof(ctx, method.getFullMethodName(), node, request);
    ctx.clearRequestTimeout();
    return ClientInterceptors.intercept(channels.to(node), proof);
  }

  @Override
  public <Q, R extends Message> CompletableFuture<JsonNode> call(
      BiConsumer<Q, StreamObserver<R>> method, Q request) {
    return LastResponse.of(method, request).thenApplyAsync(MessageJson::of, blocking);
  }

  @Override
  public HttpService guarded(Permission permission, Handler handler) {
    return admin.guarded(permission, handler);
  }

  @Override
  public HttpService open(Handler handler) {
    return admin.open(handler);
  }

  @Override
  public void requireProof(ServiceRequestContext ctx) {
    guard.requireProof(ctx);
  }

  @Override
  public Channel local() {
    return channels.local();
  }

  @Override
  public Channel to(NodeId node) {
    return channels.to(node);
  }
}
