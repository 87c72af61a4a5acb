// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.error;

import io.grpc.Metadata;
import io.rhizome.node.protocol.Reasons;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Tells gRPC clients the reasons of an error, and when to try again. */
public final class ErrorTrailers {
  private static final long PUSHBACK_MILLIS = 100;

  /** gRPC's own name for a retry hint (proposal A6, client retries). */
  private static final Metadata.Key<String> PUSHBACK =
      Metadata.Key.of("grpc-retry-pushback-ms", Metadata.ASCII_STRING_MARSHALLER);

  private ErrorTrailers() {}

  /** Returns the trailers for an error; null stands for success. */
  public static Metadata of(@Nullable ServingError error) {
    Metadata trailers = new Metadata();
    if (error != null) {
      trailers.put(Reasons.KEY, error.reasonHeader());
    }
    if (error != null && error.code().retryLater()) {
      long millis = TimeUnit.NANOSECONDS.toMillis(error.retryNanos());
      trailers.put(PUSHBACK, Long.toString(millis > 0 ? millis : PUSHBACK_MILLIS));
    }
    return trailers;
  }
}
