// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import com.fasterxml.jackson.databind.JsonNode;
import io.grpc.stub.StreamObserver;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.feature.RequestFields;
import io.rhizome.node.mesh.feature.UnaryResponses;
import io.rhizome.v1.ListProblemsRequest;
import io.rhizome.v1.ListProblemsResponse;
import io.rhizome.v1.ProblemServiceGrpc;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** {@code rhizome.v1.ProblemService} and its REST route. Does not block. */
public final class ProblemService extends ProblemServiceGrpc.ProblemServiceImplBase {
  static final MethodPermissions PERMISSIONS =
      MethodPermissions.forOperators()
          .allow(Permission.OBSERVE, ProblemServiceGrpc.getListProblemsMethod());

  private final Function<ListProblemsRequest, CompletableFuture<ListProblemsResponse>> list;

  /** Creates the service. {@code list} returns all problems, whatever the request selects. */
  public ProblemService(
      Function<ListProblemsRequest, CompletableFuture<ListProblemsResponse>> list) {
    this.list = list;
  }

  public void addRoutes(AdminRoutes routes) {
    routes.adminGet(
        "problems", routes.observe(query -> routes.call(this::listProblems, parse(query))));
  }

  private static ListProblemsRequest parse(JsonNode query) {
    RequestFields fields =
        RequestFields.lenient(query, "summary", "kind", "site", "offset", "limit", "with_alerts");
    return ListProblemsRequest.newBuilder()
        .setSummary(fields.queryFlag("summary"))
        .setKind(fields.text("kind"))
        .setWithAlerts(fields.queryFlag("with_alerts"))
        .setSite(fields.text("site"))
        .setOffset(fields.count("offset"))
        .setLimit(fields.count("limit"))
        .build();
  }

  @Override
  public void listProblems(
      ListProblemsRequest request, StreamObserver<ListProblemsResponse> observer) {
    UnaryResponses.send(
        list.apply(request).thenApply(all -> ProblemPage.of(all, request)), observer);
  }
}
