// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.drift;

import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.RequestFields;
import io.rhizome.v1.DriftQuery;
import io.rhizome.v1.DriftServiceGrpc;

/** The route {@code /admin/v1/drift}, for the console and scripts. */
public final class DriftEndpoints {
  private DriftEndpoints() {}

  public static void add(AdminRoutes routes, DriftServiceGrpc.AsyncService service) {
    routes.adminGet(
        "drift",
        routes.observe(query ->
            routes.call(
                service::listDrift,
                DriftQuery.newBuilder()
                    .setModel(new RequestFields(query, "model").text("model"))
                    .build())));
  }
}
