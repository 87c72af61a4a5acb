// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

/**
 * Limits on the attempts of one request on one node.
 *
 * <p>Attempts multiply along a path if every node retries. So only the entry node, which knows the
 * full deadline, retries. Downstream nodes try once and return the rejection.
 *
 * @param maxAttempts the limit on the entry node, at least 1
 * @param maxAttemptsForwarded the limit for a request received from a peer, at least 1
 * @param maxWaitNanos {@link Long#MAX_VALUE} unless the caller has another model to ask. The
 *     request then waits for no holder that is in doubt, or that cannot begin within this time.
 */
public record DispatchConfig(int maxAttempts, int maxAttemptsForwarded, long maxWaitNanos) {
  /** Eight attempts on the entry node and one downstream, so retries do not amplify overload. */
  public static final DispatchConfig DEFAULT = new DispatchConfig(8, 1);

  public DispatchConfig {
    if (maxAttempts < 1 || maxAttemptsForwarded < 1) {
      throw new IllegalArgumentException(
          "attempts must be at least 1: " + maxAttempts + ", forwarded " + maxAttemptsForwarded);
    }
  }

  /** Limits for a request that has no other model to ask. */
  public DispatchConfig(int maxAttempts, int maxAttemptsForwarded) {
    this(maxAttempts, maxAttemptsForwarded, Long.MAX_VALUE);
  }

  /** Returns a copy with another {@link #maxWaitNanos}. */
  public DispatchConfig withMaxWait(long nanos) {
    return new DispatchConfig(maxAttempts, maxAttemptsForwarded, nanos);
  }

  /** Returns a copy that caps the entry node's attempts at {@code attempts}, at least 1. */
  public DispatchConfig atMost(int attempts) {
    return new DispatchConfig(Math.min(maxAttempts, attempts), maxAttemptsForwarded, maxWaitNanos);
  }

  int attemptsFor(Request request) {
    return request.isEntering() ? maxAttempts : maxAttemptsForwarded;
  }
}
