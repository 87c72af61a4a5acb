// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.names;

import org.jspecify.annotations.Nullable;

/**
 * Reports the first outcome of one request to a rollout, and ignores later ones. Not thread-safe.
 */
public final class TrialRequest {
  /** A request that is not part of a trial. */
  public static final TrialRequest NONE = new TrialRequest(null, 0);

  private final long version;
  private final long begunNanos;
  private @Nullable VersionSteering rollout;

  TrialRequest(@Nullable VersionSteering rollout, long version) {
    this.rollout = rollout;
    this.version = version;
    this.begunNanos = rollout == null ? 0 : rollout.nowNanos();
  }

  /** The comparer of this request's answer, until {@link #end}; null if there is none. */
  public @Nullable ResponseComparer comparer() {
    return rollout == null ? null : rollout.comparer();
  }

  /** Reports a failure that a slow machine does not explain, unlike a time-out or overload. */
  public void endWithModelError() {
    if (rollout != null) {
      rollout.recordModelError(version);
      rollout = null;
    }
  }

  /**
   * Reports an outcome. A cancelled request counts as failed, because that is how a hung version
   * appears.
   */
  public void end(boolean answered) {
    if (rollout != null) {
      rollout.record(version, answered, rollout.nowNanos() - begunNanos);
      rollout = null;
    }
  }
}
