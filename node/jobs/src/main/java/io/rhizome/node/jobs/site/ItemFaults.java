// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Job;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Counts the attempts from this node on which an engine failed, for each item without a result, and
 * tells a bad item from an engine that fails on everything for a while. The counts outlast a claim,
 * because an item that crashes its engine must then wait for the engine to return. Thread-safe.
 */
final class ItemFaults {
  /** Far more than a node retries at one time. The oldest item or job is dropped first. */
  private static final int MAX_ENTRIES = 4_096;

  /** Faults that last this long are not passing. */
  static final long OUTAGE_NANOS = TimeUnit.MINUTES.toNanos(3);

  /** A longer pause between a job's faults ends its outage, for example before a manual retry. */
  private static final long GAP_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** The last items of a job have no later answer to compare with. Fewer than fill a slice. */
  private static final int MAX_LEFTOVERS = 5;

  static final long LEFTOVER_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final Map<Item, Faults> items = new LinkedHashMap<>();
  private final Map<Job, Long> answers = new LinkedHashMap<>();
  private final Map<Job, Outage> outages = new LinkedHashMap<>();

  private record Item(Job job, int number) {}

  /** An item's faults, with the time and the job's number of answers at the first one. */
  private record Faults(int count, long firstNanos, long answersBefore) {}

  /** A series of faults in one job without an answer between them. */
  private record Outage(long firstNanos, long lastNanos) {}

  synchronized int count(Job job, int item) {
    Faults faults = items.get(new Item(job, item));
    return faults == null ? 0 : faults.count();
  }

  /** Counts a fault, and returns the item's new count. */
  synchronized int add(Job job, int item, long nowNanos) {
    Outage outage = outages.get(job);
    long firstNanos =
        outage != null && nowNanos - outage.lastNanos() <= GAP_NANOS
            ? outage.firstNanos()
            : nowNanos;
    put(outages, job, new Outage(firstNanos, nowNanos));
    Item key = new Item(job, item);
    Faults before = items.getOrDefault(key, new Faults(0, nowNanos, answers.getOrDefault(job, 0L)));
    put(items, key, new Faults(before.count() + 1, before.firstNanos(), before.answersBefore()));
    return before.count() + 1;
  }

  /** Notes that an item of the job was answered. */
  synchronized void onAnswer(Job job) {
    put(answers, job, answers.getOrDefault(job, 0L) + 1);
    outages.remove(job);
  }

  /**
   * Returns whether an item's faults should no longer be taken for a passing fault of the engine:
   * another item was answered since they began, they have lasted for minutes, or only a few items
   * of an otherwise answered job keep failing.
   */
  synchronized boolean blamesItem(Job job, int item, long nowNanos) {
    Faults faults = items.get(new Item(job, item));
    if (faults == null) {
      return false;
    }
    long answered = answers.getOrDefault(job, 0L);
    long ageNanos = nowNanos - faults.firstNanos();
    Outage outage = outages.get(job);
    return answered > faults.answersBefore()
        || ageNanos >= OUTAGE_NANOS
        || (outage != null && nowNanos - outage.firstNanos() >= OUTAGE_NANOS)
        || (ageNanos >= LEFTOVER_NANOS && answered > 0 && failingItems(job) <= MAX_LEFTOVERS);
  }

  private long failingItems(Job job) {
    return items.keySet().stream().filter(item -> item.job().equals(job)).count();
  }

  /** Forgets an item that has a result, so that a retry of the job starts anew. */
  synchronized void forget(Job job, int item) {
    items.remove(new Item(job, item));
  }

  private static <K, V> void put(Map<K, V> map, K key, V value) {
    map.put(key, value);
    if (map.size() > MAX_ENTRIES) {
      map.remove(map.keySet().iterator().next());
    }
  }
}
