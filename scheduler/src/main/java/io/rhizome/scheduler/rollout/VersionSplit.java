// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.rollout;

import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * The versions for unversioned requests that enter the mesh at one node.
 *
 * @param percent the share of the new version, {@code to}
 * @param fallsForward true if the new version may answer a request that the old one could not
 */
public record VersionSplit(long from, long to, int percent, boolean fallsForward) {
  /** True if both versions get requests, so that they can be compared. */
  public boolean isTrial() {
    return percent > 0 && percent < 100;
  }

  /** The version whose metadata clients see, among the served ones. */
  public long current(Set<Long> served) {
    return prefer(percent == 100, served);
  }

  /** Picks the version for a request, among the served ones. */
  public long pick(Set<Long> served, RandomGenerator random) {
    return prefer(random.nextInt(100) < percent, served);
  }

  /** True if a version may answer after the picked one has failed. */
  public boolean isFallback(long version) {
    return version == from || (fallsForward && version == to);
  }

  /** Any served version is better than no answer. */
  private long prefer(boolean newVersion, Set<Long> served) {
    long wanted = newVersion ? to : from;
    long other = newVersion ? from : to;
    if (served.isEmpty() || served.contains(wanted)) {
      return wanted;
    }
    return served.contains(other) ? other : served.iterator().next();
  }
}
