// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import com.fasterxml.jackson.databind.JsonNode;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.Channel;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.feature.RequestFields;
import io.rhizome.v1.AttachEngineRequest;
import io.rhizome.v1.DetachEngineRequest;
import io.rhizome.v1.EngineServiceGrpc;
import io.rhizome.v1.ListEnginesRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The routes that translate to calls of any node's {@link EngineService}. */
public record EngineEndpoints(AdminRoutes routes) {
  /** Shorter than the console's own limit, so that it can name the node that is silent. */
  private static final long LIST_TIMEOUT_SECONDS = 8;

  public void add() {
    routes.adminGet(
        "nodes/{node}/engines", routes.guarded(Permission.OBSERVE, (ctx, query) -> list(ctx)));
    // An operator's signature authorizes each change.
    routes.adminPost("nodes/{node}/attach", routes.open(this::attach));
    routes.adminPost("nodes/{node}/detach", routes.open(this::detach));
  }

  private CompletableFuture<JsonNode> list(ServiceRequestContext ctx) {
    return routes.call(
        EngineServiceGrpc.newStub(routes.to(AdminRoutes.nodeInPath(ctx)))
                .withDeadlineAfter(LIST_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            ::listEngines,
        ListEnginesRequest.getDefaultInstance());
  }

  private CompletableFuture<JsonNode> attach(ServiceRequestContext ctx, JsonNode body) {
    RequestFields fields = new RequestFields(body, "url", "site", "key");
    AttachEngineRequest request =
        AttachEngineRequest.newBuilder()
            .setUrl(fields.requiredText("url"))
            .setSite(fields.text("site"))
            .setKey(fields.text("key"))
            .build();
    Channel target = routes.withProof(ctx, EngineServiceGrpc.getAttachEngineMethod(), request);
    return routes.call(EngineServiceGrpc.newStub(target)::attachEngine, request);
  }

  private CompletableFuture<JsonNode> detach(ServiceRequestContext ctx, JsonNode body) {
    DetachEngineRequest request =
        DetachEngineRequest.newBuilder()
            .setUrl(new RequestFields(body, "url").requiredText("url"))
            .build();
    Channel target = routes.withProof(ctx, EngineServiceGrpc.getDetachEngineMethod(), request);
    return routes.call(EngineServiceGrpc.newStub(target)::detachEngine, request);
  }
}
