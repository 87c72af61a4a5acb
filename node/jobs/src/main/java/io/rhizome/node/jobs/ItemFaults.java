// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Counts the attempts from this node on which an engine failed, for each item without a result. The
 * counts outlast a claim, because an item that crashes its engine must then wait for the engine to
 * return. Thread-safe.
 */
final class ItemFaults {
  /** Far more than the items that a node retries at one time. The oldest count is dropped first. */
  private static final int MAX_ITEMS = 4_096;

  private final Map<Item, Integer> counts = new LinkedHashMap<>();

  private record Item(Job job, int number) {}

  synchronized int count(Job job, int item) {
    return counts.getOrDefault(new Item(job, item), 0);
  }

  /** Counts a fault, and returns the item's new count. */
  synchronized int add(Job job, int item) {
    int count = counts.merge(new Item(job, item), 1, Integer::sum);
    if (counts.size() > MAX_ITEMS) {
      counts.remove(counts.keySet().iterator().next());
    }
    return count;
  }

  /** Forgets an item that has a result, so that a retry of the job starts anew. */
  synchronized void forget(Job job, int item) {
    counts.remove(new Item(job, item));
  }
}
