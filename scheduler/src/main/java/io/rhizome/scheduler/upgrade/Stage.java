// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.upgrade;

/** The place of one node in one attempt at an upgrade. Nodes of other releases read the names. */
public enum Stage {
  /** The node has not spoken of this attempt. */
  UNKNOWN,
  /** Its wave has not begun. */
  WAITING,
  FETCHING,
  /** It cannot get or unpack the release, and keeps trying. */
  BLOCKED,
  /** It has the release, and waits for its turn. */
  READY,
  /** It restarts, or the release is on trial. */
  SWITCHING,
  /** It runs the release, and its wave waits to see that last. */
  PROVING,
  DONE,
  /** It has gone back to the release before. */
  FAILED,
  /** It does not take part. */
  EXCLUDED;

  /** True if the node has confirmed the release, and runs it. */
  public boolean runsRelease() {
    return this == PROVING || this == DONE;
  }

  /** True if a present node is expected to switch by itself, or is switching. */
  public boolean isPending() {
    return this != BLOCKED && !runsRelease() && this != FAILED && this != EXCLUDED;
  }
}
