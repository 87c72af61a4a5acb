// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts;

import io.grpc.stub.StreamObserver;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.feature.UnaryResponses;
import io.rhizome.v1.AlertServiceGrpc;
import io.rhizome.v1.ListAlertsRequest;
import io.rhizome.v1.ListAlertsResponse;
import io.rhizome.v1.TestReceiverRequest;
import io.rhizome.v1.TestReceiverResponse;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/** {@code rhizome.v1.AlertService} and its REST route. Does not block. */
public final class AlertService extends AlertServiceGrpc.AlertServiceImplBase {
  static final MethodPermissions PERMISSIONS =
      MethodPermissions.forOperators()
          .allow(Permission.OBSERVE, AlertServiceGrpc.getListAlertsMethod());

  private final Supplier<CompletableFuture<ListAlertsResponse>> list;
  private final Function<String, CompletableFuture<TestReceiverResponse>> test;

  public AlertService(
      Supplier<CompletableFuture<ListAlertsResponse>> list,
      Function<String, CompletableFuture<TestReceiverResponse>> test) {
    this.list = list;
    this.test = test;
  }

  public void addRoutes(AdminRoutes routes) {
    routes.adminGet(
        "alerts",
        routes.observe(
            query -> routes.call(this::listAlerts, ListAlertsRequest.getDefaultInstance())));
  }

  @Override
  public void listAlerts(ListAlertsRequest request, StreamObserver<ListAlertsResponse> observer) {
    UnaryResponses.send(list.get(), observer);
  }

  @Override
  public void testReceiver(
      TestReceiverRequest request, StreamObserver<TestReceiverResponse> observer) {
    UnaryResponses.send(test.apply(request.getReceiver()), observer);
  }
}
