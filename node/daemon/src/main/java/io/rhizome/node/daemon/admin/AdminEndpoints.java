// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Splitter;
import com.google.protobuf.Message;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.MethodDescriptor;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.feature.RequestFields;
import io.rhizome.v1.AdminServiceGrpc;
import io.rhizome.v1.AdminServiceGrpc.AdminServiceStub;
import io.rhizome.v1.ChallengeRequest;
import io.rhizome.v1.ExplainRequest;
import io.rhizome.v1.GetOverviewRequest;
import io.rhizome.v1.LoadModelRequest;
import io.rhizome.v1.NodeQuery;
import io.rhizome.v1.PauseNodeRequest;
import io.rhizome.v1.PreviewActionRequest;
import io.rhizome.v1.RemoveModelRequest;
import io.rhizome.v1.UnloadModelRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The routes below {@code /admin/v1} that translate to calls of {@link AdminService}. */
public final class AdminEndpoints {
  /** Covers a new connection on a thin link. The mesh ends a call to a silent peer sooner. */
  private static final long CHALLENGE_TIMEOUT_SECONDS = 60;

  private final AdminRoutes routes;
  private final AdminServiceStub admin;

  public AdminEndpoints(AdminRoutes routes) {
    this.routes = routes;
    this.admin = AdminServiceGrpc.newStub(routes.local());
  }

  public void add() {
    routes.adminGet(
        "mesh", routes.observe(query -> routes.call(admin::getOverview, overviewRequest(query))));
    routes.adminGet("explain", routes.observe(this::explain));
    routes.adminGet("nodes/{node}/effects", routes.guarded(Permission.OBSERVE, this::preview));
    // Every proof begins with this node's challenge. Strangers must not cause calls to peers.
    HttpService ownChallenge = routes.open((ctx, query) -> challenge(query));
    HttpService peerChallenge = routes.observe(this::challenge);
    routes.adminGet(
        "challenge",
        (ctx, request) ->
            (ctx.queryParams().contains("node") ? peerChallenge : ownChallenge)
                .serve(ctx, request));

    // An operator's signature authorizes each change.

    routes.adminPost("nodes/{node}/load", routes.open(this::load));
    routes.adminPost("nodes/{node}/unload", routes.open(this::unload));
    routes.adminPost("nodes/{node}/remove", routes.open(this::remove));
    routes.adminPost("nodes/{node}/pause", routes.open(this::pause));
  }

  private static GetOverviewRequest overviewRequest(JsonNode query) {
    RequestFields fields =
        RequestFields.lenient(
            query, "filter", "offset", "limit", "focus", "site_details", "model_summaries");
    NodeQuery page =
        NodeQuery.newBuilder()
            .setFilter(fields.text("filter"))
            .setOffset(fields.count("offset"))
            .setLimit(fields.count("limit"))
            .build();
    GetOverviewRequest.Builder request =
        GetOverviewRequest.newBuilder()
            .setFocus(fields.text("focus"))
            .setSiteDetails(fields.queryFlag("site_details"))
            .setModelSummaries(fields.queryFlag("model_summaries"));
    return (page.equals(NodeQuery.getDefaultInstance()) ? request : request.setPage(page)).build();
  }

  private CompletableFuture<JsonNode> explain(JsonNode query) {
    RequestFields fields =
        new RequestFields(query, "model", "version", "origin", "tenant", "priority", "bytes");
    return routes.call(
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

  /** Only a node itself knows its pins. Other actions may be for a node that is away. */
  private CompletableFuture<JsonNode> preview(ServiceRequestContext ctx, JsonNode query) {
    RequestFields fields = new RequestFields(query, "action", "models", "version");
    NodeId node = AdminRoutes.nodeInPath(ctx);
    String action = fields.requiredText("action");
    AdminServiceStub asked = action.equals("unload") ? adminOf(node) : admin;
    return routes.call(
        asked.withDeadlineAfter(CHALLENGE_TIMEOUT_SECONDS, TimeUnit.SECONDS)::previewAction,
        PreviewActionRequest.newBuilder()
            .setAction(action)
            .setNodeId(node.toString())
            .addAllModels(Splitter.on(',').omitEmptyStrings().split(fields.text("models")))
            .setVersion(fields.whole("version"))
            .build());
  }

  private CompletableFuture<JsonNode> challenge(JsonNode query) {
    String node = new RequestFields(query, "node").text("node");
    AdminServiceStub target = node.isEmpty() ? admin : adminOf(NodeId.parse(node));
    return routes.call(
        target.withDeadlineAfter(CHALLENGE_TIMEOUT_SECONDS, TimeUnit.SECONDS)::challenge,
        ChallengeRequest.getDefaultInstance());
  }

  private CompletableFuture<JsonNode> load(ServiceRequestContext ctx, JsonNode body) {
    RequestFields fields = new RequestFields(body, "name", "version", "device", "pull");
    LoadModelRequest request =
        LoadModelRequest.newBuilder()
            .setName(fields.requiredText("name"))
            .setVersion(fields.whole("version"))
            .setDevice(fields.text("device"))
            .setPull(fields.flag("pull"))
            .build();
    return routes.call(
        withProof(ctx, AdminServiceGrpc.getLoadModelMethod(), request)::loadModel, request);
  }

  private CompletableFuture<JsonNode> unload(ServiceRequestContext ctx, JsonNode body) {
    RequestFields fields = new RequestFields(body, "name", "version", "replace_vectors");
    UnloadModelRequest request =
        UnloadModelRequest.newBuilder()
            .setName(fields.requiredText("name"))
            .setVersion(fields.whole("version"))
            .setReplaceVectors(fields.flag("replace_vectors"))
            .build();
    return routes.call(
        withProof(ctx, AdminServiceGrpc.getUnloadModelMethod(), request)::unloadModel, request);
  }

  private CompletableFuture<JsonNode> remove(ServiceRequestContext ctx, JsonNode body) {
    RequestFields fields = new RequestFields(body, "name", "version");
    RemoveModelRequest request =
        RemoveModelRequest.newBuilder()
            .setName(fields.requiredText("name"))
            .setVersion(fields.whole("version"))
            .build();
    return routes.call(
        withProof(ctx, AdminServiceGrpc.getRemoveModelMethod(), request)::removeModel, request);
  }

  private CompletableFuture<JsonNode> pause(ServiceRequestContext ctx, JsonNode body) {
    RequestFields fields = new RequestFields(body, "paused", "free_memory");
    PauseNodeRequest request =
        PauseNodeRequest.newBuilder()
            .setPaused(fields.flag("paused"))
            .setFreeMemory(fields.flag("free_memory"))
            .build();
    return routes.call(
        withProof(ctx, AdminServiceGrpc.getPauseNodeMethod(), request)::pauseNode, request);
  }

  private AdminServiceStub withProof(
      ServiceRequestContext ctx, MethodDescriptor<?, ?> method, Message request) {
    return AdminServiceGrpc.newStub(routes.withProof(ctx, method, request));
  }

  private AdminServiceStub adminOf(NodeId node) {
    return AdminServiceGrpc.newStub(routes.to(node));
  }
}
