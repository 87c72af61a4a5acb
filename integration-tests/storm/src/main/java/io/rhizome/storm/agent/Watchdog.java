// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.agent;

import io.rhizome.storm.jvm.Scheduler;
import java.util.concurrent.TimeUnit;

/** Ends a world whose running thread waits or spins in a way that the scheduler does not see. */
final class Watchdog {
  private static final long LIMIT_MILLIS = TimeUnit.MINUTES.toMillis(2);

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
        Thread.sleep(LIMIT_MILLIS);
      } while (seen != Scheduler.history());
    } catch (InterruptedException e) {
      return;
    }
    Thread stuck = Scheduler.runningThread();
    IllegalStateException where =
        new IllegalStateException("no virtual time passes while " + stuck.getName() + " is here");
    where.setStackTrace(stuck.getStackTrace());
    throw Scheduler.broken(where);
  }
}
