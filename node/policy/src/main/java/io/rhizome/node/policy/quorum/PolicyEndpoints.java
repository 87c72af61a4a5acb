// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import com.linecorp.armeria.server.HttpService;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.fleet.FleetNode;
import io.rhizome.node.policy.json.PolicyJson;
import io.rhizome.v1.PolicyServiceGrpc;
import io.rhizome.v1.PolicyStatusRequest;
import io.rhizome.v1.ProposeRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/** The routes below {@code /admin/v1/policy}, for the console and scripts. */
public final class PolicyEndpoints {
  private final AdminRoutes routes;
  private final String mesh;
  private final Supplier<PolicyImage> current;
  private final Supplier<List<FleetNode>> nodes;
  private final PolicyServiceGrpc.PolicyServiceStub policy;

  public PolicyEndpoints(
      AdminRoutes routes,
      String mesh,
      Supplier<PolicyImage> current,
      Supplier<List<FleetNode>> nodes) {
    this.routes = routes;
    this.mesh = mesh;
    this.current = current;
    this.nodes = nodes;
    this.policy = PolicyServiceGrpc.newStub(routes.local());
  }

  public void add() {
    routes.adminGet(
        "policy/status",
        routes.observe(
            query -> routes.call(policy::policyStatus, PolicyStatusRequest.getDefaultInstance())));
    routes.adminGet("policy", read((image, query) -> PolicyJson.resources(mesh, image.snapshot())));
    routes.adminGet(
        "policy/keys", read((image, query) -> PolicyJson.apiKeys(mesh, image.snapshot())));
    routes.adminGet(
        "policy/history", read((image, query) -> PolicyJson.history(image.records(), query)));
    routes.adminPost(
        "policy/plan",
        read((image, body) -> PolicyJson.plan(mesh, image.snapshot(), body, nodes.get())));
    // An operator's signature authorizes each change.
    routes.adminPost("policy/proposals", routes.open((ctx, body) -> propose(body)));
  }

  private HttpService read(BiFunction<PolicyImage, JsonNode, JsonNode> reader) {
    return routes.guarded(
        Permission.READ_POLICY,
        (ctx, input) ->
            CompletableFuture.supplyAsync(
                () -> reader.apply(current.get(), input), routes.blocking()));
  }

  private CompletableFuture<JsonNode> propose(JsonNode body) {
    ByteString proposal = ByteString.copyFrom(PolicyCodec.encode(PolicyJson.proposal(body)));
    return routes.call(
        policy::propose,
        ProposeRequest.newBuilder()
            .setProposal(proposal)
            .setForce(body.path("force").booleanValue())
            .setReplaceVectors(body.path("replace_vectors").booleanValue())
            .build());
  }
}
