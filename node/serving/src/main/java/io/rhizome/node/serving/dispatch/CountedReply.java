// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.serving.dispatch.stats.ModelCounters;
import io.rhizome.node.serving.engine.EngineFailure;
import io.rhizome.node.serving.engine.EngineListener;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Forwards the response of an attached engine or a model server, and counts its outcome. */
final class CountedReply implements EngineListener {
  private static final int FIRST_CLIENT_ERROR = 400;
  private static final int FIRST_SERVER_ERROR = 500;

  private final EngineListener reply;
  private final ModelCounters counters;
  private final LongSupplier clock;
  private final Runnable release;
  private final long startNanos;
  private @Nullable ErrorCode statusError;

  /** Starts measuring. {@code release} runs before the end of the response is forwarded. */
  CountedReply(EngineListener reply, ModelCounters counters, LongSupplier clock, Runnable release) {
    this.reply = reply;
    this.counters = counters;
    this.clock = clock;
    this.release = release;
    this.startNanos = clock.getAsLong();
  }

  @Override
  public void onHead(int status, Map<String, String> headers) {
    if (status >= FIRST_CLIENT_ERROR) {
      statusError = status >= FIRST_SERVER_ERROR ? ErrorCode.MODEL_FAILED : ErrorCode.INVALID;
    }
    reply.onHead(status, headers);
  }

  @Override
  public void onChunk(byte[] bytes) {
    reply.onChunk(bytes);
  }

  @Override
  public void onCompleted() {
    finish(statusError);
    reply.onCompleted();
  }

  @Override
  public void onFailed(EngineFailure failure) {
    finish(
        failure.kind() == EngineFailure.Kind.BROKEN
            ? ErrorCode.MODEL_FAILED
            : StreamExecution.errorCode(failure.kind()));
    reply.onFailed(failure);
  }

  private void finish(@Nullable ErrorCode error) {
    release.run();
    long nanos = clock.getAsLong() - startNanos;
    if (error == null) {
      counters.addSuccess(0, 0, nanos, 0);
      counters.addCost(nanos);
    } else {
      counters.addFailure(error, nanos);
    }
  }
}
