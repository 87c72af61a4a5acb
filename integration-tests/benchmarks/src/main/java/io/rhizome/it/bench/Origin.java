// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.rhizome.it.ReleasedDistribution;
import java.util.Set;

/**
 * The code and the processor with which something was measured. It tells the age of a figure
 * without the repository's history.
 *
 * @param commit the id of the measured commit
 * @param lastRelease the commit of a release that this commit follows
 * @param cpu the processor's model
 */
public record Origin(String commit, String lastRelease, String cpu) {
  private static final int SHOWN_DIGITS = 10;

  /** Results stay published while they follow one of these: release 0.3, or the last release. */
  private static final Set<String> CURRENT = Set.of("bc837b1", ReleasedDistribution.LAST);

  /** Returns true if the commit is new enough for its figures to be published. */
  boolean isCurrent() {
    return CURRENT.contains(lastRelease);
  }

  /** Returns the start of the commit's id. */
  String shortCommit() {
    return commit.substring(0, Math.min(SHOWN_DIGITS, commit.length()));
  }
}
