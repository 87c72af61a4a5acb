// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.routing;

/**
 * The timeout and retry limits of a request.
 *
 * @param repeatable true if the request is idempotent and may run again after a node is lost
 * @param timeoutNanos caps the client's deadline; {@link Long#MAX_VALUE} for no cap
 * @param maxAttempts caps the entry node's attempts, at least 1; {@link Integer#MAX_VALUE} for no
 *     cap
 * @param continueStreams false if a stream that breaks off must end with an error
 * @param shareRequests false if a large request must run at one holder
 * @param mayTruncate true if a route permits cutting texts that are too long for their model
 */
public record RouteLimits(
    boolean repeatable,
    long timeoutNanos,
    int maxAttempts,
    boolean continueStreams,
    boolean shareRequests,
    boolean mayTruncate) {
  /** Bounds the engines that one request can crash. */
  public static final int MAX_CONTINUATIONS = 3;

  /** No limits beyond the node's own. */
  public static final RouteLimits NONE =
      new RouteLimits(true, Long.MAX_VALUE, Integer.MAX_VALUE, true, true, false);

  /** Combines two sets of limits, keeping the stricter of each. One permission is enough. */
  public RouteLimits and(RouteLimits other) {
    return new RouteLimits(
        repeatable && other.repeatable,
        Math.min(timeoutNanos, other.timeoutNanos),
        Math.min(maxAttempts, other.maxAttempts),
        continueStreams && other.continueStreams,
        shareRequests && other.shareRequests,
        mayTruncate || other.mayTruncate);
  }

  /** Returns whether a request may be shared. Its rows may then run twice. */
  public boolean mayShare() {
    return shareRequests && repeatable && maxAttempts > 1;
  }

  /** Returns how often a stream may move to another engine. */
  public int maxContinuations() {
    return continueStreams && repeatable ? Math.min(MAX_CONTINUATIONS, maxAttempts - 1) : 0;
  }
}
