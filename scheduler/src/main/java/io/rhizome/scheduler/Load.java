// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import org.jspecify.annotations.Nullable;

/**
 * A node's load, as reported with a response, a rejection or the reply to a load probe.
 *
 * @param inFlight the number of running and queued requests
 * @param limit the concurrency limit, at least 1
 * @param queueNanos the expected queue time of a new request
 * @param serviceNanos the typical execution time of a request; in the view of one request, its own
 *     expected time
 * @param steadyServiceNanos the mean execution time over many runs, which does not decay while the
 *     node is idle; 0 if unknown
 * @param modelNanos in a report, the {@link ModelRunTimes#nanos} of the model that it answers for;
 *     routers read {@link ClusterView#modelNanos} instead
 * @param cost in a report, the cost of the model that it answers for; null if unknown
 */
public record Load(
    int inFlight,
    int limit,
    long queueNanos,
    long serviceNanos,
    long steadyServiceNanos,
    long modelNanos,
    @Nullable Cost cost) {
  /** The load assumed before a node's first report: idle, with zero service time. */
  public static final Load UNKNOWN = new Load(0, 1, 0, 0);

  public Load {
    inFlight = Math.max(0, inFlight);
    limit = Math.max(1, limit);
    queueNanos = Math.max(0, queueNanos);
    serviceNanos = Math.max(0, serviceNanos);
    steadyServiceNanos = Math.max(0, steadyServiceNanos);
    modelNanos = Math.max(ModelRunTimes.UNKNOWN, modelNanos);
  }

  /** Creates a load without a cost. */
  public Load(
      int inFlight,
      int limit,
      long queueNanos,
      long serviceNanos,
      long steadyServiceNanos,
      long modelNanos) {
    this(inFlight, limit, queueNanos, serviceNanos, steadyServiceNanos, modelNanos, null);
  }

  /** Creates a load without the time of a model. */
  public Load(
      int inFlight, int limit, long queueNanos, long serviceNanos, long steadyServiceNanos) {
    this(inFlight, limit, queueNanos, serviceNanos, steadyServiceNanos, ModelRunTimes.ONLY_MODEL);
  }

  /** Creates a load without a steady service time. */
  public Load(int inFlight, int limit, long queueNanos, long serviceNanos) {
    this(inFlight, limit, queueNanos, serviceNanos, 0);
  }

  /** Returns this load with another steady service time. */
  Load withSteadyService(long nanos) {
    return nanos == steadyServiceNanos
        ? this
        : new Load(inFlight, limit, queueNanos, serviceNanos, nanos);
  }

  /** Returns this load as the report for a model with the given time. */
  public Load withModelNanos(long nanos) {
    return nanos == modelNanos
        ? this
        : new Load(inFlight, limit, queueNanos, serviceNanos, steadyServiceNanos, nanos);
  }

  /** Returns this load as the report for a model with the given cost. */
  public Load withCost(@Nullable Cost other) {
    return new Load(
        inFlight, limit, queueNanos, serviceNanos, steadyServiceNanos, modelNanos, other);
  }

  /** Requests in flight divided by the concurrency limit. Above 1, requests are queued. */
  public double pressure() {
    return (double) inFlight / limit;
  }

  /** The time to empty the queue if no more requests arrive. */
  public long drainNanos() {
    return Math.round((double) Math.max(0, inFlight - limit) * serviceNanos / limit);
  }

  /** Adds {@code more} requests that were sent after the load was reported. */
  public Load plus(int more) {
    if (more <= 0) {
      return this;
    }
    long now = (long) inFlight + more;
    long waiting = Math.max(0, now - limit) - Math.max(0, inFlight - limit);
    // Conversion from double saturates, which matters because a peer may report any value.
    long queue =
        waiting == 0 ? queueNanos : (long) (queueNanos + (double) waiting * serviceNanos / limit);
    return new Load(
        (int) Math.min(Integer.MAX_VALUE, now), limit, queue, serviceNanos, steadyServiceNanos);
  }
}
