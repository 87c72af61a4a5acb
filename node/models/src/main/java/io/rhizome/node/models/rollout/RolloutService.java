// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import io.grpc.stub.StreamObserver;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.v1.ListRolloutsRequest;
import io.rhizome.v1.ListRolloutsResponse;
import io.rhizome.v1.RolloutServiceGrpc;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** {@code rhizome.v1.RolloutService}. Does not block. */
public final class RolloutService extends RolloutServiceGrpc.RolloutServiceImplBase {
  /** The permissions of this service's methods. */
  public static final MethodPermissions PERMISSIONS =
      MethodPermissions.forOperators()
          .allow(Permission.OBSERVE, RolloutServiceGrpc.getListRolloutsMethod());

  private final Supplier<CompletableFuture<ListRolloutsResponse>> status;

  /** Creates the service of one node. */
  public RolloutService(Supplier<CompletableFuture<ListRolloutsResponse>> status) {
    this.status = status;
  }

  @Override
  public void listRollouts(
      ListRolloutsRequest request, StreamObserver<ListRolloutsResponse> observer) {
    var _ =
        status
            .get()
            .thenAccept(response -> {
              observer.onNext(response);
              observer.onCompleted();
            });
  }
}
