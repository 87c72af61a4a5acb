// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.admin;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.engines.ollama.OllamaModels;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.models.names.NamedModels;
import io.rhizome.node.models.placement.PlacementFeature;
import io.rhizome.node.models.vectors.VectorsFeature;
import io.rhizome.node.observability.overview.OverviewFeature;
import io.rhizome.node.serving.dispatch.LoadSurvey;
import java.util.List;

/** Offers the operator's commands for this node over gRPC and REST. */
public final class AdminFeature implements Feature {
  private final AdminContext node;
  private final AdminService service;

  public AdminFeature(
      AdminContext node,
      PlacementFeature placement,
      OverviewFeature overview,
      OllamaModels ollama,
      VectorsFeature vectors) {
    this.node = node;
    String region = node.advertisement().labels().getOrDefault("region", "");
    service =
        new AdminService(
            node.proofs(),
            node.models(),
            new NamedModels(node.models(), node.names(), node.serving().missing()),
            ollama,
            node.membership(),
            node.members(),
            node.status(),
            new RouteExplainer(
                node.serving(),
                node.names(),
                node.id(),
                region,
                node.loops(),
                node.channels()::describePath),
            new LoadSurvey(node.forwarder(), node.runtime()),
            node.channels()::describePath,
            overview.overview(),
            node.serving()::nodeLoad,
            new NodePause(node)::apply,
            node.serving().engineNames()::shownName,
            placement.pushWarnings(),
            vectors,
            node.runtime()::nanos);
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(
        PublicService.of(service, AdminService.PERMISSIONS).blockingOn(node.blocking()),
        PublicService.of(new StoreService(node.models()), MethodPermissions.forOperators())
            .blockingOn(node.blocking()));
  }

  @Override
  public void addRoutes(AdminRoutes routes) {
    new AdminEndpoints(routes).add();
  }

  @Override
  public List<Problem> problems() {
    return node.serving().isPaused()
        ? List.of(
            ProblemKind.NODE_PAUSED.ofThisNode(
                "paused: other nodes serve its requests",
                "run `rhizome node resume --on " + Problem.THIS_NODE + "`"))
        : List.of();
  }
}
