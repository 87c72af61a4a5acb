// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import java.util.BitSet;
import java.util.SplittableRandom;

/** Delivers messages between nodes after a delay, and drops them on cut links. */
final class SimulatedLinks {
  /** The delay that a lost packet adds to a message. */
  private static final long RETRANSMIT_NANOS = 200_000_000L;

  private final VirtualTime time;
  private final EventQueue queue;
  private final Setup setup;
  private final SplittableRandom random;
  private final BitSet cut;

  SimulatedLinks(VirtualTime time, EventQueue queue, Setup setup, SplittableRandom random) {
    this.time = time;
    this.queue = queue;
    this.setup = setup;
    this.random = random;
    this.cut = new BitSet(setup.nodes().size() * setup.nodes().size());
  }

  /** Cuts or restores one direction of a link. */
  void cut(int from, int to, boolean now) {
    cut.set(from * setup.nodes().size() + to, now);
  }

  /** Runs {@code arrival} after the link delay, unless the link is cut. */
  void send(int from, int to, Runnable arrival) {
    if (cut.get(from * setup.nodes().size() + to)) {
      return;
    }
    double nanos = setup.rtt().nanos(from, to) / 2.0 * (1 + setup.jitter() * random.nextDouble());
    if (setup.loss() > 0 && random.nextDouble() < setup.loss()) {
      nanos += RETRANSMIT_NANOS;
    }
    queue.at(time.nowNanos() + Math.round(nanos), arrival);
  }
}
