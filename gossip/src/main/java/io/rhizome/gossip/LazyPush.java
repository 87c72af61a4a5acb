// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip;

import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Lazy push (J. Leitao, J. Pereira, L. Rodrigues, "Epidemic Broadcast Trees", SRDS 2007). {@link
 * Message.Have} announces the ids of new records, and {@link Message.Want} requests the missing
 * ones. Each member thus receives a record about once instead of {@code retransmits} times. Both
 * messages are piggybacked on pings and acks.
 *
 * <p>Each member announces a record {@value #ANNOUNCEMENTS} times. With random partners, one in
 * 3,000 deliveries is missed and left to anti-entropy. All collections are bounded and evict their
 * oldest entry.
 */
final class LazyPush {
  static final int ANNOUNCEMENTS = 8;

  /** An unanswered want is considered lost after this time. */
  private static final long LOST_NANOS = 1_000_000_000L;

  /** Up to this many pending ids are announced in dedicated packets, for low latency. */
  private static final int FEW = 16;

  /** Maximum number of records remembered after their last announcement. */
  private static final int MAX_FINISHED = 512;

  private static final int MAX_HOT = 8_192;
  private static final int MAX_WANTED = 8_192;

  private final IntObjectMap<Entry> entries = new IntObjectHashMap<>();
  /*
   * All entries, oldest first.
   */
  private final Deque<Entry> order = new ArrayDeque<>();
  /*
   * Entries in announcement order. Finished entries are removed lazily.
   */
  private final Deque<Entry> queue = new ArrayDeque<>();
  /*
   * The request time of each wanted record id, oldest first.
   */
  private final Map<Integer, Long> wanted = new LinkedHashMap<>();
  private int hot;

  private static final class Entry {
    final int id;

    /** Null once the record is superseded. */
    @Nullable SignedRecord record;

    int times;

    Entry(SignedRecord record) {
      this.id = record.id();
      this.record = record;
    }

    boolean isHot() {
      return times < ANNOUNCEMENTS;
    }
  }

  /** Announces a record from now on. */
  void add(SignedRecord record) {
    Entry item = new Entry(record);
    hot++;
    queue.addLast(item);
    if (queue.size() > MAX_HOT) {
      stopAnnouncing(queue.removeFirst());
    }
    remember(item);
  }

  /**
   * Stores another member's record, and announces it if it was wanted. A record from anti-entropy
   * is not announced, because only this node had missed it.
   */
  void addReceived(SignedRecord record) {
    if (wanted.containsKey(record.id())) {
      add(record);
    } else {
      Entry item = new Entry(record);
      item.times = ANNOUNCEMENTS;
      remember(item);
    }
  }

  /** Treats a record received directly from its owner as wanted, so that it gets announced. */
  void onReceivedFromOwner(long now, SignedRecord record) {
    if (!entries.containsKey(record.id())) {
      await(record.id(), now);
    }
  }

  private void await(int id, long now) {
    wanted.remove(id);
    wanted.put(id, now);
    if (wanted.size() > MAX_WANTED) {
      wanted.remove(wanted.keySet().iterator().next());
    }
  }

  private void remember(Entry item) {
    wanted.remove(item.id);
    entries.put(item.id, item);
    order.addLast(item);
    while (order.size() > hot + MAX_FINISHED) {
      Entry oldest = order.removeFirst();
      stopAnnouncing(oldest);
      if (entries.get(oldest.id) == oldest) {
        entries.remove(oldest.id);
      }
    }
  }

  /** Stops announcing a superseded record. */
  void supersede(SignedRecord record) {
    Entry item = entries.get(record.id());
    if (item != null && record.equals(item.record)) {
      stopAnnouncing(item);
      item.record = null;
    }
  }

  private void stopAnnouncing(Entry item) {
    if (item.isHot()) {
      item.times = ANNOUNCEMENTS;
      hot--;
    }
  }

  /**
   * True if ids should be sent in dedicated packets: either so few are pending that this is cheap,
   * or more than a probe packet can carry.
   */
  boolean needsDedicatedPacket() {
    return hot > 0 && (hot <= FEW || hot > Message.Have.MAX_RECORDS);
  }

  /** Returns up to {@code room} ids, longest waiting first, and counts them as announced. */
  List<Integer> announce(int room) {
    int count = Math.min(Math.min(room, Message.Have.MAX_RECORDS), hot);
    List<Integer> ids = new ArrayList<>(Math.max(0, count));
    while (ids.size() < count) {
      Entry item = queue.removeFirst();
      if (item.isHot()) {
        ids.add(item.id);
        item.times++;
        if (item.isHot()) {
          queue.addLast(item);
        } else {
          hot--;
        }
      }
    }
    return ids;
  }

  /** Returns a recent record by id; null if it is unknown or superseded. */
  @Nullable SignedRecord get(int id) {
    Entry item = entries.get(id);
    return item == null ? null : item.record;
  }

  /** Returns the announced ids to request, and marks them as wanted. */
  List<Integer> onHave(long now, List<Integer> ids) {
    List<Integer> missing = new ArrayList<>();
    for (int id : ids) {
      if (!entries.containsKey(id)) {
        Long asked = wanted.get(id);
        if (asked == null || now - asked > LOST_NANOS) {
          await(id, now);
          missing.add(id);
        }
      }
    }
    return missing;
  }
}
