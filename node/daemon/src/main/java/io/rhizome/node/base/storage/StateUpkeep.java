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
  private final AtomicBoolean scheduled = new AtomicBoolean();
  private volatile boolean closed;

  /** Takes the directory's reserve, which blocks. */
  public StateUpkeep(StateDirectory state, Timers timers, Executor blocking) {
    this.state = state;
    this.timers = timers;
    this.blocking = blocking;
    state.maintain(this::retryLater);
  }

  private void retryLater() {
    if (!closed && scheduled.compareAndSet(false, true)) {
      var unused = timers.schedule(this::retry, RETRY_NANOS);
    }
  }

  private void retry() {
    scheduled.set(false);
    try {
      blocking.execute(state::retry);
    } catch (RejectedExecutionException e) {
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
