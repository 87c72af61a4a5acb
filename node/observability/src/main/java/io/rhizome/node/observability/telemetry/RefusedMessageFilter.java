// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.telemetry;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;

/**
 * Drops the error that gRPC logs, with its stack, for each message that decompresses beyond its
 * limit. The client gets that refusal, and anyone could fill the log with it.
 */
final class RefusedMessageFilter extends TurboFilter {
  @Override
  public FilterReply decide(
      @Nullable Marker marker,
      Logger logger,
      Level level,
      @Nullable String format,
      Object @Nullable [] arguments,
      @Nullable Throwable failure) {
    return failure instanceof StatusRuntimeException refusal
            && refusal.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED
            && logger.getName().equals("io.grpc.internal.SerializingExecutor")
        ? FilterReply.DENY
        : FilterReply.NEUTRAL;
  }
}
