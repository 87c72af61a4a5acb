// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.impl.RaftServiceManager;
import io.atomix.protocols.raft.storage.snapshot.Snapshot;
import io.rhizome.node.policy.raft.disk.VoterFailure;
import java.lang.reflect.Method;

/**
 * Brings a restarted voter back to the last state that it showed. That needs only its own disk, so
 * the replay ends whether or not a leader is in reach. Thread-safe.
 */
final class LogReplay {
  private final RaftContext raft;
  private final PolicyPublisher shown;
  private final VoterFailure failure;
  private volatile boolean done;

  LogReplay(RaftContext raft, PolicyPublisher shown, VoterFailure failure) {
    this.raft = raft;
    this.shown = shown;
    this.failure = failure;
  }

  /** Starts to apply the entries up to an index that was committed before this start. */
  void start(long committed) {
    raft.getThreadContext()
        .execute(() -> {
          try {
            apply(committed);
          } catch (RuntimeException e) {
            failure.fail(e);
          }
        });
  }

  boolean isDone() {
    return done;
  }

  private void apply(long committed) {
    long index = Math.min(committed, raft.getLogWriter().getLastIndex());
    if (index == 0) {
      done = true;
      return;
    }
    RaftServiceManager services = raft.getServiceManager();
    shown.resumeAt(index);
    services.executor().execute(() -> installSnapshotThatCovers(index));
    raft.setCommitIndex(index);
    services.applyAll(index);
    // Each entry passes both queues, so this task follows the last.
    raft.getThreadContext().execute(() -> services.executor().execute(() -> finish(index)));
  }

  /**
   * Atomix installs a snapshot only before the entry that follows it, which may need a leader to be
   * committed. The method for that is not public.
   */
  private void installSnapshotThatCovers(long index) {
    Snapshot snapshot = raft.getSnapshotStore().getCurrentSnapshot();
    if (snapshot == null || snapshot.index() < index) {
      return;
    }
    try {
      Method install = RaftServiceManager.class.getDeclaredMethod("install", Snapshot.class);
      install.setAccessible(true);
      install.invoke(raft.getServiceManager(), snapshot);
    } catch (ReflectiveOperationException e) {
      failure.fail(new IllegalStateException("a snapshot of policy cannot be installed", e));
    }
  }

  private void finish(long index) {
    try {
      raft.setLastApplied(index); // No entry has done that if compaction has removed them all.
    } finally {
      done = true;
    }
  }
}
