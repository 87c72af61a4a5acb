// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.runtime.BackgroundTask;
import io.rhizome.node.policy.PolicyStatus;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Saves a voter's policy to the follower copy every few seconds, if it has changed. After a restart
 * the node serves that copy until its voter is ready. The copy may lag behind the log, and contains
 * only committed changes.
 */
final class PolicySnapshotWriter {
  private static final Logger log = LoggerFactory.getLogger(PolicySnapshotWriter.class);
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final PolicyStores stores;
  private final LongSupplier nanoTime;
  private final BackgroundTask writing;
  private volatile long written = -1;
  private volatile List<NodeId> writtenVoters = List.of();
  private long lastNanos;

  PolicySnapshotWriter(PolicyStores stores, Executor blocking, LongSupplier nanoTime) {
    this.stores = stores;
    this.writing = new BackgroundTask(blocking, this::write);
    this.nanoTime = nanoTime;
    this.lastNanos = nanoTime.getAsLong() - INTERVAL_NANOS;
  }

  /** Starts a write if one is due. Call from one thread only. Does not block. */
  void tick() {
    long now = nanoTime.getAsLong();
    if (isDue() && now - lastNanos >= INTERVAL_NANOS) {
      lastNanos = now;
      writing.start();
    }
  }

  private boolean isDue() {
    PolicyStatus status = stores.active().status();
    return status.role() != PolicyStatus.Role.FOLLOWER
        && (status.version() != written || !status.voters().equals(writtenVoters));
  }

  /** Writes the newest policy, if this node has a vote; blocks on disk. */
  void write() {
    if (!isDue()) {
      return;
    }
    PolicyStatus status = stores.active().status();
    try {
      stores.copyVoter();
      written = status.version();
      writtenVoters = status.voters();
    } catch (IOException e) {
      // The state directory reports the disk, and the next tick tries again.
      log.debug("cannot keep a copy of policy: {}", e.getMessage());
    }
  }
}
