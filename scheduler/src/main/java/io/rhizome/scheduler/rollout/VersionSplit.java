// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.rollout;

import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * The versions for unversioned requests that enter the mesh at one node.
 *
 * @param percent the share of the new version, {@code to}, during a trial
 * @param base the version that gets all other requests
 */
public record VersionSplit(long from, long to, int percent, long base) {
  /** True if both versions get requests, so that they can be compared. */
  public boolean isTrial() {
    return percent > 0 && percent < 100;
  }

  /** The version whose metadata clients see. */
  public long current(Set<Long> served) {
    return percent == 100 && served.contains(to) ? to : base;
  }

  /** Picks the version for a request. Only a trial gives the share of one version to the other. */
  public long pick(Set<Long> served, RandomGenerator random) {
    boolean tries =
        percent > 0
            && served.contains(to)
            && (random.nextInt(100) < percent || !served.contains(base));
    return tries ? to : base;
  }
}
