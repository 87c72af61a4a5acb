// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.spread;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.RecordKey;
import io.rhizome.gossip.swim.records.SignedRecord;
import io.rhizome.gossip.swim.records.SuspectMessage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Updates awaiting broadcast, each sent a limited number of times: least sent first, then newest
 * first (SWIM, 4.1). An update replaces a queued one on the same topic. A full queue drops the most
 * sent, oldest update, and anti-entropy repairs the loss.
 */
final class BroadcastQueue {
  /** Approximate minimum message size. The search stops when less space is left. */
  private static final int SMALLEST = 80;

  private final int capacity;
  private final Map<Topic, Item> byTopic = new LinkedHashMap<>();
  private final TreeSet<Item> order =
      new TreeSet<>(
          Comparator.comparingInt(Item::sent)
              .thenComparing(Comparator.comparingLong(Item::number).reversed()));
  private final Map<NodeId, List<NodeId>> sources = new LinkedHashMap<>();
  private long nextNumber;

  /** Identifies a record of the subject, or one source's suspicion of the subject. */
  private record Topic(NodeId subject, @Nullable RecordKey key, @Nullable NodeId source) {}

  private record Item(Topic topic, Message message, int sent, long number) {
    Item sentOnceMore() {
      return new Item(topic, message, sent + 1, number);
    }
  }

  BroadcastQueue(int capacity) {
    this.capacity = capacity;
  }

  /**
   * Queues a suspect message. The target's alive record stays queued, because receivers need it to
   * interpret the suspicion.
   */
  void add(SuspectMessage suspectMessage) {
    add(
        new Topic(suspectMessage.target(), null, suspectMessage.source()),
        new Message.Suspect(suspectMessage));
    sources
        .computeIfAbsent(suspectMessage.target(), target -> new ArrayList<>())
        .add(suspectMessage.source());
  }

  /** Queues a record. Alive and leave records supersede the owner's alive record and suspicions. */
  void add(SignedRecord record) {
    RecordKey key = record.key();
    if (key.equals(RecordKey.ALIVE) || key.equals(RecordKey.LEAVE)) {
      removeSuspicions(record.owner());
      remove(new Topic(record.owner(), RecordKey.ALIVE, null));
    }
    add(new Topic(record.owner(), key, null), new Message.Statement(record));
  }

  /** Removes all queued suspect messages about a member. */
  void removeSuspicions(NodeId suspect) {
    List<NodeId> known = sources.remove(suspect);
    if (known != null) {
      known.forEach(source -> remove(new Topic(suspect, null, source)));
    }
  }

  /**
   * Returns messages to fill a packet and counts them as sent.
   *
   * @param room bytes left in the packet
   * @param limit the number of transmissions after which an update is dropped
   */
  List<Message> pollMessages(int room, int limit) {
    List<Message> taken = new ArrayList<>();
    List<Item> sent = new ArrayList<>();
    int left = room;
    for (Item item : order) {
      if (left < SMALLEST) {
        break;
      }
      if (item.message().bytes() <= left) {
        left -= item.message().bytes();
        taken.add(item.message());
        sent.add(item);
      }
    }
    for (Item item : sent) {
      order.remove(item);
      if (item.sent() + 1 >= limit) {
        drop(item.topic());
      } else {
        Item again = item.sentOnceMore();
        order.add(again);
        byTopic.put(again.topic(), again);
      }
    }
    return taken;
  }

  boolean isEmpty() {
    return order.isEmpty();
  }

  int size() {
    return order.size();
  }

  private void add(Topic topic, Message message) {
    remove(topic);
    Item item = new Item(topic, message, 0, nextNumber++);
    byTopic.put(topic, item);
    order.add(item);
    if (order.size() > capacity) {
      Item worst = order.last();
      order.remove(worst);
      drop(worst.topic());
    }
  }

  private void drop(Topic topic) {
    byTopic.remove(topic);
    NodeId source = topic.source();
    List<NodeId> known = sources.get(topic.subject());
    if (source != null && known != null && known.remove(source) && known.isEmpty()) {
      sources.remove(topic.subject());
    }
  }

  private void remove(Topic topic) {
    Item old = byTopic.remove(topic);
    if (old != null) {
      order.remove(old);
    }
  }
}
