// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.spread;

import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.SignedRecord;
import java.util.ArrayList;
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
public final class LazyPush {
  static final int ANNOUNCEMENTS = 8;

  /** An unanswered want is considered lost after this time. */
  private static final long LOST_NANOS = 1_000_000_000L;

  /** Up to this many pending ids are announced in dedicated packets, for low latency. */
  private static final int FEW = 16;

  /** Maximum number of records remembered after their last announcement. */
  private static final int MAX_FINISHED = 512;

  private static final int MAX_HOT = 8_192;
  private static final int MAX_WANTED = 8_192;

  private final RecentRecords recent = new RecentRecords();
  /*
   * Entries in announcement order. Finished entries are removed lazily.
   */
  private final LongQueue queue = new LongQueue();
  /*
   * The request time of each wanted record id, oldest first.
   */
  private final Map<Integer, Long> wanted = new LinkedHashMap<>();

  /** Announces a record from now on. */
  void add(SignedRecord record) {
    wanted.remove(record.id());
    queue.addLast(recent.add(record, ANNOUNCEMENTS));
    if (queue.size() > MAX_HOT) {
      recent.stopAnnouncing(queue.removeFirst());
    }
    trim();
  }

  /**
   * Stores another member's record, and announces it if it was wanted. A record from anti-entropy
   * is not announced, because only this node had missed it.
   */
  void addReceived(SignedRecord record) {
    if (isWanted(record)) {
      add(record);
    } else {
      recent.add(record, 0);
      trim();
    }
  }

  boolean isWanted(SignedRecord record) {
    return wanted.containsKey(record.id());
  }

  /** Treats a record from its owner or from across a metered link as wanted, to announce it. */
  public void onReceivedFirst(long now, SignedRecord record) {
    if (recent.find(record.id()) == RecentRecords.NONE) {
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

  private void trim() {
    while (recent.size() > recent.hotCount() + MAX_FINISHED) {
      recent.removeOldest();
    }
  }

  /** Forgets a record of a forgotten member, so that it is wanted again if the member returns. */
  public void forget(SignedRecord record) {
    recent.forget(record.id());
  }

  /** Stops announcing a superseded record. */
  void supersede(SignedRecord record) {
    long entry = recent.find(record.id());
    if (record.equals(recent.record(entry))) {
      recent.clear(entry);
    }
  }

  /**
   * True if ids should be sent in dedicated packets: either so few are pending that this is cheap,
   * or more than a probe packet can carry.
   */
  public boolean needsDedicatedPacket() {
    int hot = recent.hotCount();
    return hot > 0 && (hot <= FEW || hot > Message.Have.MAX_RECORDS);
  }

  /** Returns up to {@code room} ids, longest waiting first, and counts them as announced. */
  List<Integer> announce(int room) {
    int count = Math.min(Math.min(room, Message.Have.MAX_RECORDS), recent.hotCount());
    List<Integer> ids = new ArrayList<>(Math.max(0, count));
    while (ids.size() < count) {
      long entry = queue.removeFirst();
      if (recent.isHot(entry)) {
        ids.add(recent.announce(entry));
        if (recent.isHot(entry)) {
          queue.addLast(entry);
        }
      }
    }
    return ids;
  }

  /** Returns a recent record by id; null if it is unknown or superseded. */
  public @Nullable SignedRecord get(int id) {
    return recent.record(recent.find(id));
  }

  /** Returns the announced ids to request, and marks them as wanted. */
  public List<Integer> onHave(long now, List<Integer> ids) {
    List<Integer> missing = new ArrayList<>();
    long[] entries = recent.findAll(ids);
    for (int i = 0; i < entries.length; i++) {
      if (entries[i] == RecentRecords.NONE) {
        int id = ids.get(i);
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
