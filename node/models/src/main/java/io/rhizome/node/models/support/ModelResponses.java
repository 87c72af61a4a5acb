// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.support;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.StreamObserver;
import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.base.error.ErrorTrailers;
import io.rhizome.node.base.error.RefusedException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Converts the results of model operations to gRPC responses. */
public final class ModelResponses {
  private static final Logger log = LoggerFactory.getLogger(ModelResponses.class);

  private ModelResponses() {}

  /** Completes a unary call with an operation's result. */
  public static <T, M> void answer(
      CompletableFuture<T> operation, Function<T, M> message, StreamObserver<M> observer) {
    onCompletion(
        operation,
        result -> {
          observer.onNext(message.apply(result));
          observer.onCompleted();
        },
        observer::onError);
  }

  /** Invokes one of the two callbacks when the operation completes. */
  public static <T> void onCompletion(
      CompletableFuture<T> operation, Consumer<T> onDone, Consumer<StatusException> onFailed) {
    var _ =
        operation.whenComplete((result, error) -> {
          if (error != null) {
            onFailed.accept(toStatus(error));
            return;
          }
          try {
            onDone.accept(result);
          } catch (RuntimeException defect) {
            onFailed.accept(toStatus(defect));
          }
        });
  }

  public static StatusException toStatus(Throwable error) {
    Throwable cause = ApiErrors.unwrap(error);
    if (cause instanceof RefusedException refused) {
      return refused
          .error()
          .code()
          .grpc()
          .toStatus()
          .withDescription(refused.error().message())
          .asException(ErrorTrailers.of(refused.error()));
    }
    if (cause instanceof ModelException failure) {
      return status(failure.code())
          .withDescription(failure.getMessage())
          .asException(ErrorTrailers.of(ApiErrors.of(failure)));
    }
    log.error("unexpected error in a model operation", cause);
    return Status.INTERNAL.withDescription("internal error").asException();
  }

  private static Status status(ModelException.Code code) {
    return switch (code) {
      case NOT_FOUND -> Status.NOT_FOUND;
      case INVALID, LOCAL_FAULT -> Status.INVALID_ARGUMENT;
      case FORBIDDEN, UNTRUSTED -> Status.PERMISSION_DENIED;
      case CONFLICT -> Status.ALREADY_EXISTS;
      case STILL_LOADED -> Status.FAILED_PRECONDITION;
      case FULL, OUT_OF_MEMORY -> Status.RESOURCE_EXHAUSTED;
      case STORAGE -> Status.INTERNAL;
      case UNAVAILABLE -> Status.UNAVAILABLE;
    };
  }
}
