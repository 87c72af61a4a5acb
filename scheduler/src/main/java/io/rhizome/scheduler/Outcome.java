// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import org.jspecify.annotations.Nullable;

/**
 * The result of one attempt, as feedback for routers.
 *
 * @param holder the node chosen to run the attempt
 * @param failure null on success
 * @param elapsedNanos the time from sending to completion
 * @param load the load that the holder reported, or null
 * @param cold true if the holder had to load the model, which makes the elapsed time atypical
 */
public record Outcome(
    NodeId holder,
    Failure.@Nullable Kind failure,
    long elapsedNanos,
    @Nullable Load load,
    boolean cold) {
  /** Creates the outcome of an attempt on a warm holder. */
  public Outcome(
      NodeId holder, Failure.@Nullable Kind failure, long elapsedNanos, @Nullable Load load) {
    this(holder, failure, elapsedNanos, load, false);
  }
}
