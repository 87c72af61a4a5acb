// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.rest;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.access.Permission;
import io.rhizome.node.api.JobMessages;
import io.rhizome.node.api.LastResponse;
import io.rhizome.node.api.TenantJobs;
import io.rhizome.node.api.json.PolicyJson;
import io.rhizome.node.api.json.RequestFields;
import io.rhizome.node.identity.ReceivedProof;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.text.MessageJson;
import io.rhizome.v1.AdminServiceGrpc;
import io.rhizome.v1.AdminServiceGrpc.AdminServiceStub;
import io.rhizome.v1.ChallengeRequest;
import io.rhizome.v1.ExplainRequest;
import io.rhizome.v1.GetOverviewRequest;
import io.rhizome.v1.LoadModelRequest;
import io.rhizome.v1.PolicyServiceGrpc;
import io.rhizome.v1.PolicyServiceGrpc.PolicyServiceStub;
import io.rhizome.v1.PolicyStatusRequest;
import io.rhizome.v1.ProposeRequest;
import io.rhizome.v1.UnloadModelRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The routes below {@code /admin/v1}, for the console and scripts. Most translate to a gRPC call.
 */
final class AdminEndpoints {
  private static final long CHALLENGE_TIMEOUT_SECONDS = 5;

  private final AdminCalls calls;
  private final AdminBackend backend;
  private final TenantJobs jobs;
  private final Executor blocking;
  private final Executor jobThreads;
  private final AdminServiceStub admin;
  private final PolicyServiceStub policy;

  AdminEndpoints(
      AdminCalls calls,
      AdminBackend backend,
      TenantJobs jobs,
      Executor blocking,
      Executor jobThreads) {
    this.calls = calls;
    this.backend = backend;
    this.jobs = jobs;
    this.blocking = blocking;
    this.jobThreads = jobThreads;
    this.admin = AdminServiceGrpc.newStub(backend.channels().local());
    this.policy = PolicyServiceGrpc.newStub(backend.channels().local());
  }

  void addTo(ServerBuilder server) {
    get(
        server,
        "mesh",
        observe(query -> call(admin::getOverview, GetOverviewRequest.getDefaultInstance())));
    get(server, "explain", observe(this::explain));
    get(
        server,
        "jobs",
        calls.guarded(
            Permission.OBSERVE,
            (ctx, query) -> CompletableFuture.supplyAsync(() -> listJobs(ctx), jobThreads)));
    get(
        server,
        "policy/status",
        observe(query -> call(policy::policyStatus, PolicyStatusRequest.getDefaultInstance())));
    get(
        server,
        "policy",
        readPolicy((image, query) -> PolicyJson.resources(backend.mesh(), image.snapshot())));
    get(
        server,
        "policy/history",
        readPolicy((image, query) -> PolicyJson.history(image.records(), query)));
    post(
        server,
        "policy/plan",
        readPolicy((image, body) -> PolicyJson.plan(backend.mesh(), image.snapshot(), body)));

    // Every proof begins with this node's challenge. Strangers must not cause calls to peers.
    HttpService ownChallenge = calls.open((ctx, query) -> challenge(query));
    HttpService peerChallenge = observe(this::challenge);
    get(
        server,
        "challenge",
        (ctx, request) ->
            (ctx.queryParams().contains("node") ? peerChallenge : ownChallenge)
                .serve(ctx, request));

    // An operator's signature authorizes each change.
    post(server, "policy/proposals", calls.open((ctx, body) -> propose(body)));
    post(server, "nodes/{node}/load", calls.open(this::load));
    post(server, "nodes/{node}/unload", calls.open(this::unload));
  }

  private static void get(ServerBuilder server, String path, HttpService service) {
    RestServer.at(server, "/admin/v1/" + path, HttpMethod.GET)
        .build(RestServer.compressing(service));
  }

  private static void post(ServerBuilder server, String path, HttpService service) {
    RestServer.at(server, "/admin/v1/" + path, HttpMethod.POST).build(service);
  }

  private HttpService observe(Function<JsonNode, CompletableFuture<JsonNode>> read) {
    return calls.guarded(Permission.OBSERVE, (ctx, query) -> read.apply(query));
  }

  private HttpService readPolicy(BiFunction<PolicyImage, JsonNode, JsonNode> read) {
    return calls.guarded(
        Permission.READ_POLICY,
        (ctx, input) ->
            CompletableFuture.supplyAsync(
                () -> read.apply(backend.policy().get(), input), blocking));
  }

  /** Makes a gRPC call. Converts the response off the event loop, because it may be large. */
  private <Q, R extends Message> CompletableFuture<JsonNode> call(
      BiConsumer<Q, StreamObserver<R>> method, Q request) {
    return LastResponse.of(method, request).thenApplyAsync(MessageJson::of, blocking);
  }

  private CompletableFuture<JsonNode> explain(JsonNode query) {
    RequestFields fields =
        new RequestFields(query, "model", "version", "origin", "tenant", "priority", "bytes");
    return call(
        admin::explain,
        ExplainRequest.newBuilder()
            .setModel(fields.text("model"))
            .setVersion(fields.whole("version"))
            .setOrigin(fields.text("origin"))
            .setTenant(fields.text("tenant"))
            .setPriority(fields.text("priority"))
            .setBytes(fields.whole("bytes"))
            .build());
  }

  /** Lists the jobs of all tenants, except for anonymous callers, who see only their own. */
  private JsonNode listJobs(ServiceRequestContext ctx) {
    boolean anonymous = !AdminCalls.hasProof(ctx) && RestGuard.caller(ctx).role() == null;
    try {
      return MessageJson.of(
          JobMessages.list(anonymous ? jobs.list(RestGuard.caller(ctx)) : jobs.listAllTenants()));
    } catch (JobException e) {
      throw new CompletionException(e);
    }
  }

  private CompletableFuture<JsonNode> challenge(JsonNode query) {
    String node = new RequestFields(query, "node").text("node");
    AdminServiceStub target = node.isEmpty() ? admin : adminOf(NodeId.parse(node));
    return call(
        target.withDeadlineAfter(CHALLENGE_TIMEOUT_SECONDS, TimeUnit.SECONDS)::challenge,
        ChallengeRequest.getDefaultInstance());
  }

  private CompletableFuture<JsonNode> propose(JsonNode body) {
    ByteString proposal = ByteString.copyFrom(PolicyCodec.encode(PolicyJson.proposal(body)));
    return call(policy::propose, ProposeRequest.newBuilder().setProposal(proposal).build());
  }

  private CompletableFuture<JsonNode> load(ServiceRequestContext ctx, JsonNode body) {
    RequestFields fields = new RequestFields(body, "name", "version", "device");
    LoadModelRequest request =
        LoadModelRequest.newBuilder()
            .setName(fields.requiredText("name"))
            .setVersion(fields.whole("version"))
            .setDevice(fields.text("device"))
            .build();
    return call(withProof(ctx, AdminServiceGrpc.getLoadModelMethod(), request)::loadModel, request);
  }

  private CompletableFuture<JsonNode> unload(ServiceRequestContext ctx, JsonNode body) {
    RequestFields fields = new RequestFields(body, "name", "version");
    UnloadModelRequest request =
        UnloadModelRequest.newBuilder()
            .setName(fields.requiredText("name"))
            .setVersion(fields.whole("version"))
            .build();
    return call(
        withProof(ctx, AdminServiceGrpc.getUnloadModelMethod(), request)::unloadModel, request);
  }

  /**
   * Returns a stub that passes the request's proof to the node in the path, and lifts the request's
   * timeout. The target verifies the proof; the check here keeps forged calls off the mesh.
   */
  private AdminServiceStub withProof(
      ServiceRequestContext ctx, MethodDescriptor<?, ?> method, Message request) {
    NodeId node = NodeId.parse(String.valueOf(ctx.pathParam("node")));
    ReceivedProof proof = AdminCalls.proof(ctx);
    AdminCalls.requireOk(
        proof.verifySignature(backend.proofs(), method.getFullMethodName(), node, request));
    ctx.clearRequestTimeout();
    return adminOf(node).withInterceptors(proof.asInterceptor());
  }

  private AdminServiceStub adminOf(NodeId node) {
    return AdminServiceGrpc.newStub(backend.channels().to(node));
  }
}
