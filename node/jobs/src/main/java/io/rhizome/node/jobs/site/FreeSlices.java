// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.SliceState;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * The slices of a job that were free at one read of the store, and that this node has not tried
 * since. A read costs time for every slice of the job, so that of a large job serves many claims.
 * An outdated state does no harm, because the store then rejects the claim. Not thread-safe.
 */
final class FreeSlices {
  /** Bounds this node's own slices, and likewise those of the others. */
  static final int MAX_SLICES = 2_048;

  /** A smaller job is read again for each scan, and its slices are stolen one at a time. */
  private static final int LARGE_SLICES = 256;

  private static final long LIFE_NANOS_PER_SLICE = TimeUnit.MILLISECONDS.toNanos(4);
  private static final long MAX_LIFE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final JobStore.Entry entry;
  private final long readNanos;
  private final Map<Integer, Free> own = new LinkedHashMap<>();
  private final NavigableMap<Integer, Free> ofOthers = new TreeMap<>();
  private boolean tried;

  /** A slice's number, and its state at the read. */
  record Free(int number, SliceState state) {}

  FreeSlices(JobStore.Entry entry, long readNanos) {
    this.entry = entry;
    this.readNanos = readNanos;
  }

  void addOwn(int number, SliceState state) {
    if (own.size() < MAX_SLICES) {
      own.put(number, new Free(number, state));
    }
  }

  void addOfOthers(int number, SliceState state) {
    ofOthers.put(number, new Free(number, state));
    if (ofOthers.size() > MAX_SLICES) {
      ofOthers.pollFirstEntry();
    }
  }

  /** Returns the first slices of this node, in the order in which they were added. */
  List<Free> own(int limit) {
    return own.values().stream().limit(limit).toList();
  }

  /** Returns slices from the back, because the preferred node works from the front. */
  List<Free> toSteal(int limit) {
    return ofOthers.descendingMap().values().stream().limit(isLarge() ? limit : 1).toList();
  }

  /** Removes a slice. The node steals only after a new read has shown that its share is taken. */
  void onTried(int number) {
    tried = true;
    ofOthers.remove(number);
    if (own.remove(number) != null && own.isEmpty()) {
      ofOthers.clear();
    }
  }

  /** Returns false after a retry of the job, and for another job with its id. */
  boolean isOf(JobStore.Entry current) {
    return entry.equals(current);
  }

  boolean isEmpty() {
    return own.isEmpty() && ofOthers.isEmpty();
  }

  /**
   * Returns whether a scan may use these slices in place of a new read. A read that found none
   * lasts a quarter as long, so that a job that waits for other nodes does not hold up the rest.
   */
  boolean isReusable(long nowNanos) {
    long lifeNanos = Math.min(MAX_LIFE_NANOS, entry.job().slices() * LIFE_NANOS_PER_SLICE);
    long ageNanos = nowNanos - readNanos;
    return isLarge() && (isEmpty() ? !tried && ageNanos < lifeNanos / 4 : ageNanos < lifeNanos);
  }

  private boolean isLarge() {
    return entry.job().slices() >= LARGE_SLICES;
  }
}
