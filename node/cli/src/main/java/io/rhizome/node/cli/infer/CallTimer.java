// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.infer;

import io.grpc.ClientInterceptor;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.rhizome.node.protocol.RequestTiming;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicReference;

/** Asks a node where the time of one call went. Timing starts at construction. */
final class CallTimer {
  private final AtomicReference<Metadata> trailers = new AtomicReference<>();
  private final long startedNanos = System.nanoTime();

  /** Returns the interceptors that the call needs. */
  ClientInterceptor[] interceptors() {
    Metadata wanted = new Metadata();
    wanted.put(RequestTiming.WANTED, "true");
    return new ClientInterceptor[] {
      MetadataUtils.newAttachHeadersInterceptor(wanted),
      MetadataUtils.newCaptureMetadataInterceptor(new AtomicReference<>(), trailers)
    };
  }

  /**
   * Describes the call, which has just ended. The command's own time is not counted as network,
   * because a new process spends much of its first call on connecting and on loading classes.
   */
  String describe() {
    String whole = millis(System.nanoTime() - startedNanos) + " for this command's call";
    Metadata received = trailers.get();
    RequestTiming timing =
        received == null ? null : RequestTiming.parse(received.get(RequestTiming.TRAILER));
    if (timing == null) {
      return "took " + whole;
    }
    String parts =
        "network %s, queue %s, preparation %s, model %s"
            .formatted(
                millis(timing.networkNanos()),
                millis(timing.queueNanos()),
                millis(timing.preparationNanos()),
                millis(timing.modelNanos()));
    return "took %s in the mesh: %s (%s)".formatted(millis(timing.totalNanos()), parts, whole);
  }

  private static String millis(long nanos) {
    return String.format(Locale.ROOT, "%.1f ms", nanos / 1e6);
  }
}
