// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.v1.GetPlacementRequest;
import io.rhizome.v1.PlacementServiceGrpc;
import java.util.concurrent.CompletableFuture;

/** The route {@code /admin/v1/placement}, for the console and scripts. */
public final class PlacementEndpoints {
  private PlacementEndpoints() {}

  /** Adds the route. The service may block while it surveys the nodes. */
  public static void add(AdminRoutes routes, PlacementServiceGrpc.AsyncService service) {
    routes.adminGet(
        "placement",
        routes.observe(query ->
            CompletableFuture.completedFuture(GetPlacementRequest.getDefaultInstance())
                .thenComposeAsync(
                    request -> routes.call(service::getPlacement, request), routes.blocking())));
  }
}
