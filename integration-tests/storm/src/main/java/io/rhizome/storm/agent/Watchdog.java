// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.agent;

import io.rhizome.storm.jvm.Scheduler;
import java.time.Duration;

/** Ends a world whose running thread waits or spins in a way that the scheduler does not see. */
final class Watchdog {
  private static final Duration PERIOD = Duration.ofMinutes(1);

  private Watchdog() {}

  static void start() {
    Thread thread = new Thread(Watchdog::watch, "storm-watchdog");
    thread.setDaemon(true);
    thread.start();
  }

  private static void watch() {
    try {
      long seen;
      do {
        seen = Scheduler.history();
        Thread.sleep(PERIOD.toMillis());
      } while (seen != Scheduler.history() || movesOnceItGetsAProcessor(seen));
    } catch (InterruptedException e) {
      return;
    }
    Thread stuck = Scheduler.runningThread();
    IllegalStateException where =
        new IllegalStateException("no virtual time passes while " + stuck.getName() + " is here");
    where.setStackTrace(stuck.getStackTrace());
    throw Scheduler.broken(where);
  }

  /**
   * Waits out a busy machine, on which a campaign at the lowest priority may not run for minutes.
   */
  private static boolean movesOnceItGetsAProcessor(long seen) throws InterruptedException {
    ProcessorTimes first = ProcessorTimes.read();
    ProcessorTimes now = first;
    ProcessorTimes before;
    do {
      before = now;
      Thread.sleep(PERIOD.toMillis());
      if (seen != Scheduler.history()) {
        return true;
      }
      now = ProcessorTimes.read();
    } while (now.starvedSince(before, PERIOD)
        && now.run().minus(first.run()).compareTo(PERIOD) < 0);
    return false;
  }
}
