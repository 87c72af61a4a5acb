// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.feature;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;

/** Answers unary calls whose response comes later. */
public final class UnaryResponses {
  private UnaryResponses() {}

  /** Sends the response, or the gRPC status that it failed with. */
  public static <T> void send(CompletableFuture<T> response, StreamObserver<T> observer) {
    var _ =
        response.whenComplete((value, error) -> {
          if (error == null) {
            observer.onNext(value);
            observer.onCompleted();
          } else {
            observer.onError(Status.fromThrowable(error).asRuntimeException());
          }
        });
  }
}
