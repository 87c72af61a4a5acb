// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.upgrade;

/**
 * The progress of one attempt. It only grows, so nodes may merge what they hear in any order.
 *
 * @param wave the index of the latest wave that has begun
 * @param proven a bit for each platform on which a node runs the release
 * @param halted true if a node has gone back
 */
public record UpgradeProgress(int wave, int proven, boolean halted) {
  public static final UpgradeProgress NONE = new UpgradeProgress(0, 0, false);

  public UpgradeProgress merge(UpgradeProgress other) {
    return new UpgradeProgress(
        Math.max(wave, other.wave), proven | other.proven, halted || other.halted);
  }

  /** True if a node runs the release of the platform with that index. */
  public boolean isProven(int platform) {
    return (proven >> platform & 1) == 1;
  }
}
