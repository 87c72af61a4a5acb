// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.JobId;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Bounds the memory of running items and their responses for one {@link Market#pool}, so its large
 * items run one at a time. Estimates a response's size from the job's earlier responses.
 * Thread-safe.
 */
final class ItemMemory {
  /** The budget of one pool. An item that needs more runs alone. */
  static final int MAX_KIB = 8 * 1024;

  /** The budget of all pools together: an eighth of the default heap. */
  static final int MAX_NODE_KIB = 4 * MAX_KIB;

  /** The assumed response size until the job's first response arrives. */
  private static final long UNKNOWN_BYTES = MAX_KIB * 1024L / 2;

  /** Fair, so that small items cannot starve a large one. */
  private final Semaphore free = new Semaphore(MAX_KIB, true);

  /** Not fair, so that small items can use what stuck engines leave. */
  private final Semaphore freeOnNode;

  private final Map<JobId, Long> answers;

  ItemMemory() {
    this(new Semaphore(MAX_NODE_KIB), new ConcurrentHashMap<>());
  }

  private ItemMemory(Semaphore freeOnNode, Map<JobId, Long> answers) {
    this.freeOnNode = freeOnNode;
    this.answers = answers;
  }

  /** Returns the memory of another pool, which shares the node's budget and the response sizes. */
  ItemMemory newPool() {
    return new ItemMemory(freeOnNode, answers);
  }

  /** Returns the estimated memory of an item and its response, in KiB. */
  int share(JobId job, int itemBytes) {
    long bytes = itemBytes + answers.getOrDefault(job, UNKNOWN_BYTES);
    return (int) Math.min(MAX_KIB, 1 + bytes / 1024);
  }

  /**
   * Reserves memory, or returns false on time-out. Waits up to {@code nanos} for each of the two
   * budgets. Success must be followed by {@link #release}.
   */
  boolean acquire(int share, long nanos) throws InterruptedException {
    if (!free.tryAcquire(share, nanos, TimeUnit.NANOSECONDS)) {
      return false;
    }
    boolean acquired = false;
    try {
      acquired = freeOnNode.tryAcquire(share, nanos, TimeUnit.NANOSECONDS);
      return acquired;
    } finally {
      if (!acquired) {
        free.release(share);
      }
    }
  }

  void release(int share) {
    freeOnNode.release(share);
    free.release(share);
  }

  /** Records the size of a response. */
  void onAnswer(JobId job, int bytes) {
    answers.merge(job, (long) bytes, Math::max);
  }

  /** Forgets all other jobs. */
  void retain(Set<JobId> jobs) {
    answers.keySet().retainAll(jobs);
  }
}
