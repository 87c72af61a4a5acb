// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.storage;

import io.rhizome.node.base.runtime.Timers;
import io.rhizome.store.state.StateDirectory;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Retries the writes of state files while the disk fails. Needs no timer while the disk works.
 * Thread-safe.
 */
public final class StateUpkeep implements AutoCloseable {
  /** For this long after the disk has recovered, a crash still loses what waits in memory. */
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final StateDirectory state;
  private final Timers timers;
  private final Executor blocking;

  /** Set until a retry has ended, so that a disk that fails slowly holds only one thread. */
  private final AtomicBoolean scheduled = new AtomicBoolean();

  /** A retry is due if a write has failed since the last one began. */
  private volatile boolean due;

  private volatile boolean closed;

  /** Takes the directory's reserve, which blocks. */
  public StateUpkeep(StateDirectory state, Timers timers, Executor blocking) {
    this.state = state;
    this.timers = timers;
    this.blocking = blocking;
    state.maintain(this::retryLater);
  }

  private void retryLater() {
    due = true;
    if (!closed && scheduled.compareAndSet(false, true)) {
      var _ = timers.schedule(this::startRetry, RETRY_NANOS);
    }
  }

  private void startRetry() {
    try {
      blocking.execute(this::retry);
    } catch (RejectedExecutionException e) {
      endRetry();
    }
  }

  private void retry() {
    due = false;
    try {
      state.retry();
    } finally {
      endRetry();
    }
  }

  private void endRetry() {
    scheduled.set(false);
    if (due) {
      retryLater();
    }
  }

  /** Makes a last try. Blocks. */
  @Override
  public void close() {
    closed = true;
    state.retry();
  }
}
