// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import org.jspecify.annotations.Nullable;

/**
 * The estimated latency of a request on one node.
 *
 * @param networkNanos round-trip time
 * @param transferNanos additional time to transfer the request's bytes
 * @param queueNanos time in the queue
 * @param serviceNanos execution time
 */
public record Estimate(long networkNanos, long transferNanos, long queueNanos, long serviceNanos) {
  /** The sum of all parts. Saturates, because peers may report any value. */
  public long totalNanos() {
    // Four non-negative terms below 2^61 fit a long.
    boolean cannotOverflow =
        ((networkNanos | transferNanos | queueNanos | serviceNanos) >>> 61) == 0;
    if (cannotOverflow) {
      return networkNanos + transferNanos + queueNanos + serviceNanos;
    }
    return plus(plus(plus(Math.max(0, networkNanos), transferNanos), queueNanos), serviceNanos);
  }

  /**
   * Returns this estimate with the service time of a particular prompt. The time that an engine
   * takes to load the model is a part of that, and not of the queue.
   */
  Estimate with(Prefill prefill, @Nullable Forecast forecast) {
    long service = prefill.nanos(serviceNanos);
    return forecast == null || forecast.loaded()
        ? new Estimate(networkNanos, transferNanos, queueNanos, service)
        : new Estimate(
            networkNanos,
            transferNanos,
            Math.max(0, queueNanos - forecast.queuedLoadNanos()),
            plus(service, forecast.loadNanos()));
  }

  /** Returns this estimate without queue time. */
  Estimate whenIdle() {
    return new Estimate(networkNanos, transferNanos, 0, serviceNanos);
  }

  private static long plus(long sum, long claimed) {
    long term = Math.max(0, claimed);
    return sum > Long.MAX_VALUE - term ? Long.MAX_VALUE : sum + term;
  }
}
