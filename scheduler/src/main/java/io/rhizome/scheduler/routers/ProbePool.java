// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.routers;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Load;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The latest load reports for one model (B. Wydrowski et al., "Load is not what you should balance:
 * Introducing Prequal", NSDI 2024, section 4).
 *
 * <p>Holds at most {@value #CAPACITY} entries of bounded age, one per node, and evicts the oldest.
 * Thread-safe.
 */
final class ProbePool {
  static final int CAPACITY = 16;
  static final long MAX_AGE_NANOS = 1_000_000_000L;

  private final long maxAgeNanos;
  private final List<Entry> entries = new ArrayList<>(CAPACITY);

  /**
   * A load report.
   *
   * @param node the reporting node
   * @param load the reported load plus the requests sent since
   * @param heardNanos the time of the report
   * @param uses the number of decisions that used the report
   */
  record Entry(NodeId node, Load load, long heardNanos, int uses) {
    /** The estimated latency, excluding the network. */
    long latencyNanos() {
      long nanos = load.queueNanos() + load.serviceNanos();
      return nanos < 0 ? Long.MAX_VALUE : nanos;
    }
  }

  /** Entries live for a second. */
  ProbePool() {
    this(MAX_AGE_NANOS);
  }

  ProbePool(long maxAgeNanos) {
    this.maxAgeNanos = maxAgeNanos;
  }

  /** Adds a load report, replacing the node's previous one. */
  synchronized void add(long nowNanos, NodeId node, Load load) {
    remove(node);
    if (entries.size() == CAPACITY) {
      entries.remove(0);
    }
    entries.add(new Entry(node, load, nowNanos, 0));
  }

  /** Records a request sent to the node: increments its in-flight and use counts. */
  synchronized void use(NodeId node) {
    int at = indexOf(node);
    if (at >= 0) {
      Entry entry = entries.get(at);
      entries.set(at, new Entry(node, entry.load().plus(1), entry.heardNanos(), entry.uses() + 1));
    }
  }

  synchronized void remove(NodeId node) {
    int at = indexOf(node);
    if (at >= 0) {
      entries.remove(at);
    }
  }

  private int indexOf(NodeId node) {
    for (int i = 0; i < entries.size(); i++) {
      if (entries.get(i).node().equals(node)) {
        return i;
      }
    }
    return -1;
  }

  /** Removes the oldest entry if the pool is more than half full. */
  synchronized void removeOldest() {
    if (entries.size() > CAPACITY / 2) {
      entries.remove(0);
    }
  }

  /**
   * Removes the worst entry if the pool is more than half full. The worst has the most requests in
   * flight above {@code hotAbove}, or else the highest latency.
   */
  synchronized void removeWorst(int hotAbove) {
    if (entries.size() > CAPACITY / 2) {
      Comparator<Entry> worse =
          Comparator.comparingInt((Entry entry) -> Math.max(hotAbove, entry.load().inFlight()))
              .thenComparingLong(Entry::latencyNanos);
      entries.remove(entries.stream().max(worse).orElseThrow());
    }
  }

  /** Returns the unexpired entries, oldest first. */
  synchronized List<Entry> fresh(long nowNanos) {
    entries.removeIf(entry -> nowNanos - entry.heardNanos() > maxAgeNanos);
    return new ArrayList<>(entries);
  }
}
