// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.spread;

import io.rhizome.gossip.swim.records.SignedRecord;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The records that {@link LazyPush} remembers, each with its remaining announcements. Entries are
 * numbered in order of arrival and removed oldest first.
 *
 * <p>Every probe looks up dozens of the newest entries. A ring of parallel arrays keeps these in a
 * few cache lines. Hash chains lead from newer to older entries, so a removal unlinks nothing.
 */
final class RecentRecords {
  /** The number of no entry. */
  static final long NONE = 0;

  private static final int INITIAL_CAPACITY = 16;

  private int[] ids = new int[INITIAL_CAPACITY];
  private int[] announcements = new int[INITIAL_CAPACITY];
  private @Nullable SignedRecord[] records = new SignedRecord[INITIAL_CAPACITY];
  private long[] newestInBucket = new long[INITIAL_CAPACITY];
  private long[] previousInBucket = new long[INITIAL_CAPACITY];
  private long oldest = NONE + 1;
  private long next = oldest;
  private int hot;

  int size() {
    return (int) (next - oldest);
  }

  /** Returns the number of entries that have announcements left. */
  int hotCount() {
    return hot;
  }

  /** Appends an entry that is to be announced {@code times} times, and returns its number. */
  long add(SignedRecord record, int times) {
    if (size() == ids.length) {
      grow();
    }
    int slot = slot(next);
    ids[slot] = record.id();
    announcements[slot] = times;
    records[slot] = record;
    hot += times > 0 ? 1 : 0;
    link(next);
    return next++;
  }

  /** Returns the newest entry with this record id, or {@link #NONE}. */
  long find(int id) {
    return findInChain(newestInBucket[slot(id)], id);
  }

  /** Looks up several ids. Reading all buckets first lets their cache misses overlap. */
  long[] findAll(List<Integer> wanted) {
    long[] entries = new long[wanted.size()];
    for (int i = 0; i < entries.length; i++) {
      entries[i] = newestInBucket[slot(wanted.get(i))];
    }
    for (int i = 0; i < entries.length; i++) {
      entries[i] = findInChain(entries[i], wanted.get(i));
    }
    return entries;
  }

  private long findInChain(long newest, int id) {
    long entry = newest;
    while (entry >= oldest) {
      if (ids[slot(entry)] == id) {
        return entry;
      }
      entry = previousInBucket[slot(entry)];
    }
    return NONE;
  }

  /** Returns an entry's record; null if the entry was cleared or does not exist. */
  @Nullable SignedRecord record(long entry) {
    return entry >= oldest ? records[slot(entry)] : null;
  }

  /** True if the entry exists and has announcements left. */
  boolean isHot(long entry) {
    return entry >= oldest && announcements[slot(entry)] > 0;
  }

  /** Counts one announcement of a hot entry and returns its record id. */
  int announce(long entry) {
    if (--announcements[slot(entry)] == 0) {
      hot--;
    }
    return ids[slot(entry)];
  }

  void stopAnnouncing(long entry) {
    if (isHot(entry)) {
      announcements[slot(entry)] = 0;
      hot--;
    }
  }

  /** Drops the record of an existing entry. Its id stays known. */
  void clear(long entry) {
    stopAnnouncing(entry);
    records[slot(entry)] = null;
  }

  /** Drops all entries of a record id, so that the id is unknown again. */
  void forget(int id) {
    for (long entry = find(id); entry != NONE; entry = find(id)) {
      clear(entry);
      ids[slot(entry)] = ~id;
    }
  }

  void removeOldest() {
    clear(oldest);
    oldest++;
  }

  private int slot(long number) {
    return (int) number & (ids.length - 1);
  }

  private void link(long entry) {
    int bucket = slot(ids[slot(entry)]);
    previousInBucket[slot(entry)] = newestInBucket[bucket];
    newestInBucket[bucket] = entry;
  }

  /** Doubles the capacity. An entry keeps its slot or moves to the new half. */
  private void grow() {
    int half = ids.length;
    ids = Arrays.copyOf(ids, 2 * half);
    announcements = Arrays.copyOf(announcements, 2 * half);
    records = Arrays.copyOf(records, 2 * half);
    newestInBucket = new long[2 * half];
    previousInBucket = new long[2 * half];
    for (long entry = oldest; entry < next; entry++) {
      int slot = slot(entry);
      if (slot >= half) {
        ids[slot] = ids[slot - half];
        announcements[slot] = announcements[slot - half];
        records[slot] = records[slot - half];
        records[slot - half] = null;
      }
      link(entry);
    }
  }
}
