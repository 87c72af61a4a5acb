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
  DONE,
  /** It has gone back to the release before. */
  FAILED,
  /** It does not take part. */
  EXCLUDED;

  /** True if a present node is expected to reach {@link #DONE} by itself. */
  public boolean isPending() {
    return this != BLOCKED && this != DONE && this != FAILED && this != EXCLUDED;
  }
}
