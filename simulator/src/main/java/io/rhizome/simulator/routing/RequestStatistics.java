// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import io.rhizome.scheduler.Failure;
import org.jspecify.annotations.Nullable;

/**
 * Collects latencies and failures of the requests that arrive in a time window. Also counts all
 * completions, to check that each request ends once.
 */
public final class RequestStatistics implements RequestObserver {
  private final long fromNanos;
  private final long toNanos;
  private final Sample answered = new Sample();
  private long failed;
  private long ends;
  private long loads;
  private long hash = 7;

  /** Measures requests that arrive in [fromNanos, toNanos). */
  public RequestStatistics(long fromNanos, long toNanos) {
    this.fromNanos = fromNanos;
    this.toNanos = toNanos;
  }

  @Override
  public void onLoad(int node) {
    loads++;
  }

  @Override
  public void onEnded(long nowNanos, ClientRequest call, Failure.@Nullable Kind failure) {
    ends++;
    hash = (hash ^ call.number()) * 0x100000001b3L;
    hash = (hash ^ nowNanos) * 0x100000001b3L;
    if (call.arrivedNanos() < fromNanos || call.arrivedNanos() >= toNanos) {
      return;
    }
    if (failure == null) {
      answered.add(nowNanos - call.arrivedNanos());
    } else {
      failed++;
    }
  }

  Sample answered() {
    return answered;
  }

  /** Returns the number of requests in the window. */
  public long requests() {
    return answered.size() + failed;
  }

  /** Returns the number of failed requests in the window. */
  public long failed() {
    return failed;
  }

  /** Returns the number of completions, including those outside the window. */
  public long ends() {
    return ends;
  }

  /** Returns the number of on-demand model loads, including those outside the window. */
  public long loads() {
    return loads;
  }

  /** Returns the mean latency of successful requests. */
  public double meanNanos() {
    return answered.mean();
  }

  /** Returns a latency quantile for the window, counting failures as infinite. */
  public double quantileNanos(double share) {
    long all = requests();
    long rank = (long) StrictMath.ceil(share * all);
    return rank > answered.size()
        ? Double.POSITIVE_INFINITY
        : answered.quantile((double) rank / answered.size());
  }

  /** Returns a hash of all completion times, which is equal for identical runs. */
  public long hash() {
    return hash;
  }
}
