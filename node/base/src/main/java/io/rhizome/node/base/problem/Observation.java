// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.problem;

import org.jspecify.annotations.Nullable;

/**
 * The evidence that a problem held at one time.
 *
 * @param seenMillis the last time at which the problem is known to have held
 * @param heldMillis the time for which it had held by then; null if nobody measured that
 */
public record Observation(
    Problem problem, Source source, long seenMillis, @Nullable Long heldMillis) {

  /** The way by which this node knows of the problem. */
  public enum Source {
    /** This node sees the problem now. */
    OWN_VIEW,
    /** The newest report has the problem. */
    REPORT,
    /** A report says that the problem has ended. */
    ENDED
  }
}
