// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.paths;

/** The latest evidence about one path. A path without any is untried. */
sealed interface PathEvidence {
  /** The time of the latest evidence. */
  long atNanos();

  /**
   * The peer has answered on the path.
   *
   * @param rttNanos the round trip that a probe has measured; 0 if the system does not tell it, and
   *     {@link #UNPROBED} if only calls have passed
   */
  record Works(long atNanos, long rttNanos) implements PathEvidence {
    static final long UNPROBED = -1;
  }

  /**
   * The path has failed, and has not worked since.
   *
   * @param sinceNanos the time of the first of these failures
   * @param failedProbes the probes in a row that have failed with this fault
   */
  record Fails(long atNanos, long sinceNanos, PathFault fault, int failedProbes)
      implements PathEvidence {}
}
