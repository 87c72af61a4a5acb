// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.requests;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.feature.RequestFields;
import io.rhizome.v1.ListRequestsRequest;
import io.rhizome.v1.RequestServiceGrpc;
import java.util.concurrent.TimeUnit;

/** The route that lists the requests which any node keeps. */
public final class RequestEndpoint {
  private static final long TIMEOUT_SECONDS = 8;

  /** The answer may cross a thin link, so a caller must ask for a long list. */
  private static final int DEFAULT_LIMIT = 50;

  private RequestEndpoint() {}

  public static void add(AdminRoutes routes) {
    routes.adminGet(
        "nodes/{node}/requests",
        routes.guarded(
            Permission.OBSERVE,
            (ctx, query) ->
                routes.call(
                    RequestServiceGrpc.newStub(routes.to(AdminRoutes.nodeInPath(ctx)))
                            .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        ::listRequests,
                    parse(query))));
  }

  private static ListRequestsRequest parse(JsonNode query) {
    RequestFields fields =
        new RequestFields(query, "id", "from_millis", "to_millis", "model", "tenant", "limit");
    int limit = fields.count("limit");
    return ListRequestsRequest.newBuilder()
        .setId(fields.text("id"))
        .setFromMillis(fields.whole("from_millis"))
        .setToMillis(fields.whole("to_millis"))
        .setModel(fields.text("model"))
        .setTenant(fields.text("tenant"))
        .setLimit(limit == 0 ? DEFAULT_LIMIT : limit)
        .build();
  }
}
