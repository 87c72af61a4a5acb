// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

/**
 * A thread of the lowest priority, which its child threads inherit. Under CPU contention,
 * interactive requests and submissions run first, and jobs still get a share. The JVM honours
 * priorities only with a flag, which the start script sets.
 */
public final class JobThread extends Thread {
  /** Creates a daemon thread. */
  @SuppressWarnings("ThreadPriorityCheck") // Correctness does not depend on the priority.
  public JobThread(Runnable work, String name) {
    super(work, name);
    setDaemon(true);
    setPriority(MIN_PRIORITY);
  }
}
