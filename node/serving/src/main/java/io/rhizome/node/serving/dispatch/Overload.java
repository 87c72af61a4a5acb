// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.admission.RetryHints;
import org.jspecify.annotations.Nullable;

/**
 * Turns the overload of an event loop into errors, and gives the rejections that go to clients
 * their {@link RetryHints}. Thread-safe.
 */
public final class Overload {
  private static final long MAX_RETRY_NANOS = 1_000_000_000L;

  private final RetryHints hints = new RetryHints();
  private final RequestCounters counters;
  private final NodeRuntime runtime;

  Overload(RequestCounters counters, NodeRuntime runtime) {
    this.counters = counters;
    this.runtime = runtime;
  }

  /** Counts a request against its event loop. Returns the error, or null if the loop takes it. */
  public static @Nullable ServingError shed(Timers loop, Priority priority, String tenant) {
    long delayNanos = loop.shed(priority, tenant);
    if (delayNanos == 0) {
      return null;
    }
    String why = "this node is " + delayNanos / 1_000_000 + " ms behind with its work";
    return new ServingError(ErrorCode.OVERLOADED, why, Math.min(MAX_RETRY_NANOS, 2 * delayNanos));
  }

  /** Counts the rejection of a client's request whose model is not known yet, and adds jitter. */
  public ServingError rejectEntering(ServingError error) {
    counters.addFailed(error.code());
    return withJitter(error);
  }

  /** Adds jitter to the retry hint if the error rejects a client's request as overloaded. */
  ServingError withJitter(Request request, ServingError error) {
    return request.isEntering() && error.code() == ErrorCode.OVERLOADED ? withJitter(error) : error;
  }

  private ServingError withJitter(ServingError error) {
    long retryNanos = hints.next(runtime.nanos(), error.retryNanos(), runtime.random());
    return new ServingError(
        error.code(), error.message(), retryNanos, error.response(), error.reasons());
  }
}
