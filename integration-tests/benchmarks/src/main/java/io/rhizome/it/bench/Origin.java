// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.rhizome.it.ReleasedDistribution;

/**
 * The code and the processor with which something was measured. It tells the age of a figure
 * without the repository's history.
 *
 * @param commit the id of the measured commit
 * @param lastRelease the {@link ReleasedDistribution#BASELINE} of this commit, which it follows
 * @param cpu the processor's model
 */
public record Origin(String commit, String lastRelease, String cpu) {
  private static final int SHOWN_DIGITS = 10;

  /** Returns true if the commit is newer than the present baseline. */
  boolean isCurrent() {
    return lastRelease.equals(ReleasedDistribution.BASELINE);
  }

  /** Returns the start of the commit's id. */
  String shortCommit() {
    return commit.substring(0, Math.min(SHOWN_DIGITS, commit.length()));
  }
}
