// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.RequestFields;
import io.rhizome.v1.EventQuery;
import io.rhizome.v1.ReportQuery;
import io.rhizome.v1.ReportServiceGrpc;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The routes that translate to calls of {@link ReportService}, and the metrics of the mesh. */
public final class ReportEndpoints {
  private final AdminRoutes routes;
  private final Supplier<CompletableFuture<String>> metrics;
  private final ReportServiceGrpc.ReportServiceStub reports;

  /**
   * Creates the routes.
   *
   * @param metrics renders the metrics of the mesh in Prometheus's text format
   */
  public ReportEndpoints(AdminRoutes routes, Supplier<CompletableFuture<String>> metrics) {
    this.routes = routes;
    this.metrics = metrics;
    this.reports =
        ReportServiceGrpc.newStub(routes.local()).withMaxInboundMessageSize(Integer.MAX_VALUE);
  }

  public void add() {
    routes.adminGet("reports", routes.observe(ReportHolders.HISTORY_LIMIT, this::reports));
    routes.adminGet("events", routes.observe(ReportHolders.HISTORY_LIMIT, this::events));
    routes.metricsGet("/metrics/mesh", metrics);
  }

  private CompletableFuture<JsonNode> reports(JsonNode parameters) {
    RequestFields fields =
        new RequestFields(
            parameters,
            "site",
            "region",
            "from_millis",
            "to_millis",
            "step_minutes",
            "by_site",
            "by_key",
            "tenant",
            "model",
            "live");
    ReportQuery.Builder query =
        ReportQuery.newBuilder()
            .setFromMillis(fields.whole("from_millis"))
            .setToMillis(fields.whole("to_millis"))
            .setStepMinutes(fields.count("step_minutes"))
            .setBySite(fields.queryFlag("by_site"))
            .setByKey(fields.queryFlag("by_key"))
            .setTenant(fields.text("tenant"))
            .setModel(fields.text("model"))
            .setLive(fields.queryFlag("live"));
    ifSet(fields, "site", query::setSite);
    ifSet(fields, "region", query::setRegion);
    return routes.call(reports::getReports, query.build());
  }

  private CompletableFuture<JsonNode> events(JsonNode parameters) {
    RequestFields fields =
        new RequestFields(
            parameters,
            "site",
            "region",
            "from_millis",
            "to_millis",
            "kind",
            "limit",
            "with_outages");
    EventQuery.Builder query =
        EventQuery.newBuilder()
            .setFromMillis(fields.whole("from_millis"))
            .setToMillis(fields.whole("to_millis"))
            .setKind(fields.text("kind"))
            .setWithOutages(fields.queryFlag("with_outages"))
            .setLimit(fields.count("limit"));
    ifSet(fields, "site", query::setSite);
    ifSet(fields, "region", query::setRegion);
    return routes.call(reports::listEvents, query.build());
  }

  private static void ifSet(RequestFields fields, String name, Consumer<String> setter) {
    if (!fields.text(name).isEmpty()) {
      setter.accept(fields.text(name));
    }
  }
}
