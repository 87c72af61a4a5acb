// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import io.rhizome.store.state.StateFile;
import java.util.Optional;

/**
 * Counts this node's starts, so that its gossip records supersede those of earlier runs. If the
 * count is lost or cannot be stored, peers that know a later run raise it. Thread-safe; blocks on
 * disk.
 */
public final class BootEpoch {
  private final StateFile<Long> file;
  private final boolean firstStart;
  private int epoch;

  /** Reads the count. The caller must hold the directory lock. */
  public BootEpoch(StateFile<Long> file) {
    this.file = file;
    Optional<Long> last = file.read().filter(count -> count < Integer.MAX_VALUE);
    firstStart = last.isEmpty();
    epoch = last.orElse(0L).intValue();
  }

  /** True if the disk has no count of an earlier start. */
  public boolean isFirstStart() {
    return firstStart;
  }

  /** Counts this start, and returns its epoch. */
  public synchronized int next() {
    raise(epoch + 1);
    return epoch;
  }

  /** Raises the count, because the mesh has seen a later run of this node than the disk records. */
  public synchronized void raise(int seen) {
    if (seen > epoch) {
      epoch = seen;
      file.writeEventually((long) seen);
    }
  }
}
