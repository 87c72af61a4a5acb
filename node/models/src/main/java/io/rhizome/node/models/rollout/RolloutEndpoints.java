// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.base.text.MessageJson;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.feature.RequestFields;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.fleet.FleetNode;
import io.rhizome.node.policy.fleet.RolloutEdits;
import io.rhizome.node.policy.json.PolicyJson;
import io.rhizome.node.policy.resources.ResourceDocument;
import io.rhizome.text.Excerpt;
import io.rhizome.text.InputException;
import io.rhizome.v1.ListRolloutsResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The routes below {@code /admin/v1/rollouts}, for the console and scripts. A step of a rollout is
 * a change of policy, so a route only plans it. The caller signs the plan and commits it as any
 * other.
 */
public final class RolloutEndpoints {
  private final AdminRoutes routes;
  private final Supplier<String> mesh;
  private final Supplier<CompletableFuture<ListRolloutsResponse>> status;
  private final Supplier<PolicySnapshot> policy;
  private final Supplier<List<FleetNode>> nodes;
  private final ModelNames names;

  public RolloutEndpoints(
      AdminRoutes routes,
      Supplier<String> mesh,
      Supplier<CompletableFuture<ListRolloutsResponse>> status,
      Supplier<PolicySnapshot> policy,
      Supplier<List<FleetNode>> nodes,
      ModelNames names) {
    this.names = names;
    this.routes = routes;
    this.mesh = mesh;
    this.status = status;
    this.policy = policy;
    this.nodes = nodes;
  }

  public void add() {
    routes.adminGet(
        "rollouts",
        routes.observe(query -> status.get().thenApplyAsync(MessageJson::of, routes.blocking())));
    routes.adminPost(
        "rollouts/plan",
        routes.guarded(
            Permission.READ_POLICY,
            (ctx, body) ->
                status.get().thenApplyAsync(rollouts -> plan(body, rollouts), routes.blocking())));
  }

  private JsonNode plan(JsonNode request, ListRolloutsResponse rollouts) {
    RequestFields fields = new RequestFields(request, "model", "action", "spec");
    String action = fields.requiredText("action");
    if (request.has("spec") && !(action.equals("start") && request.path("spec").isObject())) {
      throw new InputException("spec must be an object, and only the action start takes it");
    }
    PolicySnapshot snapshot = policy.get();
    List<FleetNode> fleet = nodes.get();
    String model = fields.requiredText("model");
    RolloutEdits edits = new RolloutEdits(model, snapshot, rollouts.getRolloutsList());
    ResourceDocument document =
        switch (action) {
          case "start" ->
              edits.start(
                  request.withObjectProperty("spec"), fleet, names.current(model, 0).version());
          case "approve" -> edits.approve();
          case "complete" -> edits.complete(fleet);
          case "revert" -> edits.revert();
          default ->
              throw new InputException(
                  "action must be start, approve, complete or revert, not " + Excerpt.of(action));
        };
    return PolicyJson.plan(mesh.get(), snapshot, List.of(document), fleet);
  }
}
