// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.time;

/**
 * Tracks the last time at which this node is known to have had the newest policy. A voter reports
 * the newest version at some time; once this node has that version, it is confirmed as of that
 * time. Versions may be any increasing numbers, such as log indexes. Thread-safe.
 */
public final class LastConfirmed {
  private boolean ever;
  private long atNanos;
  private long version;
  private boolean waiting;
  private long awaitedVersion;
  private long awaitedNanos;

  /** Records that a version was the newest at a moment. */
  public synchronized void onNewest(long newest, long sinceNanos) {
    if (newest <= version) {
      confirm(sinceNanos);
    } else if (!waiting) {
      waiting = true;
      awaitedVersion = newest;
      awaitedNanos = sinceNanos;
    }
  }

  /** Records that this node has a version. */
  public synchronized void onVersion(long reached) {
    version = reached;
    if (waiting && version >= awaitedVersion) {
      waiting = false;
      confirm(awaitedNanos);
    }
  }

  private void confirm(long sinceNanos) {
    if (!ever || sinceNanos - atNanos > 0) {
      ever = true;
      atNanos = sinceNanos;
    }
  }

  /** The time since the last confirmation; {@link Long#MAX_VALUE} for never. */
  public synchronized long ageNanos(long nowNanos) {
    return ever ? Math.max(0, nowNanos - atNanos) : Long.MAX_VALUE;
  }
}
