// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.diagnosis;

import io.grpc.stub.StreamObserver;
import io.rhizome.node.core.access.Permission;
import io.rhizome.node.request.ports.grpc.MethodPermissions;
import io.rhizome.node.request.ports.grpc.UnaryReplies;
import io.rhizome.node.request.ports.rest.RestRoutes;
import io.rhizome.v1.ListProblemsRequest;
import io.rhizome.v1.ListProblemsResponse;
import io.rhizome.v1.ProblemServiceGrpc;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** {@code rhizome.v1.ProblemService} and its REST route. Does not block. */
public final class ProblemService extends ProblemServiceGrpc.ProblemServiceImplBase {
  static final MethodPermissions PERMISSIONS =
      MethodPermissions.forOperators()
          .allow(Permission.OBSERVE, ProblemServiceGrpc.getListProblemsMethod());

  private final Supplier<CompletableFuture<ListProblemsResponse>> list;

  public ProblemService(Supplier<CompletableFuture<ListProblemsResponse>> list) {
    this.list = list;
  }

  public void addRoutes(RestRoutes routes) {
    routes.adminGet(
        "problems",
        routes.observe(
            query -> routes.call(this::listProblems, ListProblemsRequest.getDefaultInstance())));
  }

  @Override
  public void listProblems(
      ListProblemsRequest request, StreamObserver<ListProblemsResponse> observer) {
    UnaryReplies.send(list.get(), observer);
  }
}
