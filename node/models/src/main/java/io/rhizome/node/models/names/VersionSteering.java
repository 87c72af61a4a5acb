// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.names;

import io.rhizome.scheduler.rollout.VersionSplit;
import org.jspecify.annotations.Nullable;

/**
 * The versions that a rollout assigns to requests, and their outcomes. Thread-safe; does not block.
 */
public interface VersionSteering {
  /** The current split of unversioned requests that enter the mesh here. */
  VersionSplit split();

  /** Counts the outcome on the version that was picked. */
  void record(long version, boolean answered, long nanos);

  /** Counts a request that the version itself refused or failed. */
  default void recordModelError(long version) {
    record(version, false, 0);
  }

  /** The comparer of answers; null if the rollout compares none. */
  default @Nullable ResponseComparer comparer() {
    return null;
  }

  /** Reads the monotonic clock by which the requests of a trial are timed. */
  long nowNanos();
}
