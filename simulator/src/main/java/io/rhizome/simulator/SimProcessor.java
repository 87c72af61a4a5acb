// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator;

import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;

/**
 * A node's own work on the requests, answers and probes that it receives. They take turns, as on an
 * event loop.
 */
public final class SimProcessor {
  private final VirtualTime time;
  private final EventQueue events;
  private final long messageNanos;
  private long freeNanos;

  /** Creates an idle processor that needs {@code messageNanos} for each message. */
  public SimProcessor(VirtualTime time, EventQueue events, long messageNanos) {
    this.time = time;
    this.events = events;
    this.messageNanos = messageNanos;
  }

  /** Runs the handler once this message and all earlier ones are processed. */
  public void process(Runnable handler) {
    if (messageNanos == 0) {
      handler.run();
    } else {
      freeNanos = Math.max(freeNanos, time.nowNanos()) + messageNanos;
      events.at(freeNanos, handler);
    }
  }
}
