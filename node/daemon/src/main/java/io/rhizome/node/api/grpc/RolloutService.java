// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.grpc;

import io.grpc.stub.StreamObserver;
import io.rhizome.v1.ListRolloutsRequest;
import io.rhizome.v1.ListRolloutsResponse;
import io.rhizome.v1.RolloutServiceGrpc;
import java.util.function.Supplier;

/**
 * {@code rhizome.v1.RolloutService}. {@link AccessGuard} checks who may call it. Does not block.
 */
public final class RolloutService extends RolloutServiceGrpc.RolloutServiceImplBase {
  private final Supplier<ListRolloutsResponse> status;

  /** Creates the service of one node. */
  public RolloutService(Supplier<ListRolloutsResponse> status) {
    this.status = status;
  }

  @Override
  public void listRollouts(
      ListRolloutsRequest request, StreamObserver<ListRolloutsResponse> observer) {
    observer.onNext(status.get());
    observer.onCompleted();
  }
}
