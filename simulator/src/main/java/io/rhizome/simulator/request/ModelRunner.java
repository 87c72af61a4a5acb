// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.request;

import io.rhizome.scheduler.Failure;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Request;

/** Runs requests on one node: on its workers, or on the engine of one language model. */
public interface ModelRunner {
  /**
   * Receives the progress of a run. After {@link #onRefused} or {@link #onEnd}, nothing follows.
   */
  interface Listener {
    /** Called when a worker begins the run. */
    void onStart();

    /** Called when a streamed answer begins. */
    void onFirstToken();

    void onEnd(int cachedTokens);

    void onRefused(Failure failure);
  }

  /** Returns the current load. */
  Load load();

  /** Returns the number of requests that wait for their turn. */
  int waiting();

  /** Queues a request. The returned action withdraws it, unless a worker has begun it. */
  Runnable run(Request request, Cargo cargo, long deadlineNanos, Listener listener);
}
