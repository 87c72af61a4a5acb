// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.time.Duration;

/** The port to the node's timer. It lets a closed job store wait without a thread. Thread-safe. */
@FunctionalInterface
public interface JobTimer {
  /** Runs a task once, after the delay. The task must not block. */
  void schedule(Duration delay, Runnable task);
}
