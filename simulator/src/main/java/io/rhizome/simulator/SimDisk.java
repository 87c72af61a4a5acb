// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator;

/**
 * The persistent state of a host: the boot epoch, which is synced before the first packet is sent.
 */
public final class SimDisk {
  private int epoch;
  private int snapshot;

  SimDisk() {}

  /** Returns the last persisted boot epoch, or 0 if there is none. */
  public int epoch() {
    return epoch;
  }

  /** Takes a backup of the disk. */
  public void snapshot() {
    snapshot = epoch;
  }

  /** Restores the latest {@link #snapshot}, or an empty disk if there is none. */
  public void restore() {
    epoch = snapshot;
  }

  /** Erases the disk. */
  public void wipe() {
    epoch = 0;
  }

  void persist(int bootEpoch) {
    epoch = bootEpoch;
  }
}
