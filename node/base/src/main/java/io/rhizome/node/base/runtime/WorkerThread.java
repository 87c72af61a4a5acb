// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A thread for a loop that blocks, and that ends by an interrupt. */
public final class WorkerThread implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(WorkerThread.class);
  private static final long STOP_MILLIS = 5_000;

  private final Thread thread;

  /** The work of a thread. */
  @FunctionalInterface
  public interface Work {
    void run() throws InterruptedException;
  }

  WorkerThread(String name, Work work) {
    thread = new Thread(() -> run(name, work), "rhizome-" + name);
    thread.setDaemon(true);
  }

  private static void run(String name, Work work) {
    try {
      work.run();
    } catch (InterruptedException e) {
      log.debug("{} was stopped", name);
    } catch (RuntimeException e) {
      log.error("{} failed", name, e);
    }
  }

  public void start() {
    thread.start();
  }

  public boolean isAlive() {
    return thread.isAlive();
  }

  /** Asks the work to end, without waiting. */
  public void interrupt() {
    thread.interrupt();
  }

  /** Interrupts the work, and waits a few seconds for its end. */
  @Override
  public void close() {
    thread.interrupt();
    awaitEnd();
  }

  /** Waits a few seconds for the work's end. */
  public void awaitEnd() {
    try {
      thread.join(STOP_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
