// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Adapts a gRPC call to a future of its last response. */
public final class LastResponse<R> implements StreamObserver<R> {
  private final CompletableFuture<R> result = new CompletableFuture<>();
  private @Nullable R last;

  private LastResponse() {}

  /** Calls a method of an asynchronous stub. The result fails with the call's status. */
  public static <Q, R> CompletableFuture<R> of(BiConsumer<Q, StreamObserver<R>> method, Q request) {
    LastResponse<R> observer = new LastResponse<>();
    method.accept(request, observer);
    return observer.result;
  }

  @Override
  public void onNext(R response) {
    last = response;
  }

  @Override
  public void onError(Throwable failure) {
    result.completeExceptionally(failure);
  }

  @Override
  public void onCompleted() {
    if (last == null) {
      onError(
          Status.INTERNAL
              .withDescription("the call ended without a response")
              .asRuntimeException());
    } else {
      result.complete(last);
    }
  }
}
