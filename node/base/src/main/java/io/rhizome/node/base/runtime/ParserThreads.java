// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import java.util.concurrent.Executor;

/**
 * Keeps the parsing of large bodies off the event loops, where it would delay every other
 * connection. Thread-safe.
 *
 * @param blocking a bounded pool, which rejects tasks when it is full
 */
public record ParserThreads(EventLoops loops, Executor blocking) {
  /** The size up to which a body is parsed in about a millisecond at most, on any thread. */
  public static final int SMALL_BYTES = 64 << 10;

  /**
   * Runs a task at once, unless its body is large and this thread is an event loop.
   *
   * @throws RejectedExecutionException if too many tasks wait
   */
  public void execute(boolean large, Runnable task) {
    if (large && loops.isCurrentThread()) {
      blocking.execute(task);
    } else {
      task.run();
    }
  }
}
