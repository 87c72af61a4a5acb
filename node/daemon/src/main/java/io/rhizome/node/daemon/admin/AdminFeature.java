// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.admin;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.models.Models;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/** Offers the operator's commands for this node over gRPC and REST. */
public final class AdminFeature implements Feature {
  private final AdminService service;
  private final Models models;
  private final BooleanSupplier isPaused;
  private final Executor blocking;

  public AdminFeature(
      AdminService service, Models models, BooleanSupplier isPaused, Executor blocking) {
    this.service = service;
    this.models = models;
    this.isPaused = isPaused;
    this.blocking = blocking;
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(
        PublicService.of(service, AdminService.PERMISSIONS).blockingOn(blocking),
        PublicService.of(new StoreService(models), MethodPermissions.forOperators())
            .blockingOn(blocking));
  }

  @Override
  public void addRoutes(AdminRoutes routes) {
    new AdminEndpoints(routes).add();
  }

  @Override
  public List<Problem> problems() {
    return isPaused.getAsBoolean()
        ? List.of(
            ProblemKind.NODE_PAUSED.ofThisNode(
                "paused: it runs no requests",
                "run `rhizome node resume --on " + Problem.THIS_NODE + "`"))
        : List.of();
  }
}
