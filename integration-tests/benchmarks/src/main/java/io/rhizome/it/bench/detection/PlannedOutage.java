// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.detection;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/**
 * An outage of one node that lasts {@link #LENGTH}.
 *
 * @param atNanos the start, relative to the start of the schedule
 * @param victim the node number, starting at 1
 * @param kind the type of failure
 */
record PlannedOutage(long atNanos, int victim, Kind kind) {
  /** The duration of an outage. It must exceed nine in ten detection times. */
  static final Duration LENGTH = Duration.ofSeconds(22);

  /** The interval between the starts of consecutive outages. */
  static final Duration GAP = Duration.ofSeconds(6);

  /** The time after an outage until the node counts as an observer again. */
  static final Duration RETURN = Duration.ofSeconds(15);

  /** The minimum time between two outages of the same node. */
  private static final Duration COOLDOWN = Duration.ofSeconds(20);

  /** The type of failure. */
  enum Kind {
    /** The node is killed and restarted with the next boot epoch. */
    KILL,
    /** The node receives SIGSTOP and later SIGCONT. */
    STOP
  }

  long endNanos() {
    return atNanos + LENGTH.toNanos();
  }

  /** Schedules the outages in random order, with random victims. */
  static List<PlannedOutage> schedule(Random random, int nodes, int kills, int stops) {
    List<Kind> kinds = new ArrayList<>(Collections.nCopies(kills, Kind.KILL));
    kinds.addAll(Collections.nCopies(stops, Kind.STOP));
    Collections.shuffle(kinds, random);
    long[] freeNanos = new long[nodes + 1];
    List<PlannedOutage> outages = new ArrayList<>();
    for (Kind kind : kinds) {
      long at = outages.size() * GAP.toNanos();
      int victim = 1 + random.nextInt(nodes);
      while (freeNanos[victim] > at) {
        victim = 1 + random.nextInt(nodes);
      }
      PlannedOutage outage = new PlannedOutage(at, victim, kind);
      freeNanos[victim] = outage.endNanos() + COOLDOWN.toNanos();
      outages.add(outage);
    }
    return outages;
  }
}
