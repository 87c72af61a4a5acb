// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.spread;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.records.RecordKey;
import io.rhizome.gossip.swim.records.SignedRecord;
import io.rhizome.gossip.swim.records.SuspectMessage;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Spreads updates in two ways. Liveness updates must be fast and are pushed eagerly ({@link
 * BroadcastQueue}). All other records must be cheap and are announced by id, then fetched ({@link
 * LazyPush}).
 *
 * <p>In a mesh of N members, a pushed update costs each member {@code retransmits} times its size,
 * about 16 x 90 bytes at N = 1,000. An announced update costs its size plus {@value
 * LazyPush#ANNOUNCEMENTS} ids in each direction, independent of N. If each node makes c updates of
 * b bytes per second, a node's traffic in both directions totals about
 *
 * <pre>
 * 2 (N c (b + 36) + w) + p   bytes per second
 * </pre>
 *
 * Here w is the overhead of wants and their reply packets, at most 340 bytes, and p is the idle
 * probe traffic, 0.6 kB/s at any N. For N = 1,000, c = 1/60 and b = 115 the formula gives 6.4 kB/s;
 * 6.5 were measured.
 */
public final class Dissemination {
  private static final int QUEUE_CAPACITY = 4_096;

  /** Joins are pushed eagerly while the broadcast queue is shorter than this. */
  private static final int MAX_EAGER_JOINS = 8;

  private final BroadcastQueue pushed = new BroadcastQueue(QUEUE_CAPACITY);
  private final LazyPush lazyPush = new LazyPush();
  private BiConsumer<Message, NodeId> listener = (update, author) -> {};

  private Consumer<Message> flood = update -> {};

  /** Reports everything that is new to this node. A record that is not urgent is reported by id. */
  public void onNews(Consumer<Message> receiver) {
    flood = receiver;
  }

  /** Reports each update that is spread from now on, with the member that signed it. */
  public void onUpdate(BiConsumer<Message, NodeId> listener) {
    this.listener = listener;
  }

  public void add(SuspectMessage suspectMessage) {
    pushed.add(suspectMessage);
    flood.accept(new Message.Suspect(suspectMessage));
    listener.accept(new Message.Suspect(suspectMessage), suspectMessage.source());
  }

  /**
   * Spreads a record of this node.
   *
   * @param replaced the superseded record, which is no longer spread; null if none
   */
  public void spreadOwn(SignedRecord record, @Nullable SignedRecord replaced) {
    enqueue(record, replaced, lazyPush::add);
    listener.accept(new Message.Statement(record), record.owner());
  }

  /**
   * Spreads another member's record, unless only this node had missed it.
   *
   * @param replaced the superseded record, which is no longer spread; null if none
   */
  public void spreadReceived(SignedRecord record, @Nullable SignedRecord replaced) {
    if (isUrgent(record) || lazyPush.isWanted(record)) {
      listener.accept(new Message.Statement(record), record.owner());
    }
    enqueue(record, replaced, lazyPush::addReceived);
  }

  private void enqueue(
      SignedRecord record, @Nullable SignedRecord replaced, Consumer<SignedRecord> announce) {
    if (replaced != null) {
      lazyPush.supersede(replaced);
    }
    if (record.key().equals(RecordKey.ALIVE)) {
      pushed.removeSuspicions(record.owner());
    }
    if (isUrgent(record)) {
      pushed.add(record);
      flood.accept(new Message.Statement(record));
    } else {
      announce.accept(record);
      flood.accept(new Message.Have(List.of(record.id())));
    }
  }

  /** Refutations and leaves are urgent. So are joins, unless many happen at once. */
  private boolean isUrgent(SignedRecord record) {
    return switch (record.key().kind()) {
      case LEAVE -> true;
      case ALIVE -> (int) record.version() != 0 || pushed.size() < MAX_EAGER_JOINS;
      case LABELS, MODEL -> false;
    };
  }

  /**
   * Fills the packet with eager updates and counts them as sent.
   *
   * @param limit the number of transmissions after which an update is dropped
   */
  public void push(PacketPacker packer, int limit) {
    pushed.pollMessages(packer.room(), limit).forEach(packer::add);
  }

  /** Fills the packet with record ids and counts them as announced. */
  public void announce(PacketPacker packer) {
    List<Integer> ids = lazyPush.announce((packer.room() - Message.Have.HEADER_BYTES) / 4);
    if (!ids.isEmpty()) {
      packer.add(new Message.Have(ids));
    }
  }

  public LazyPush lazyPush() {
    return lazyPush;
  }

  /** True if eager updates are queued. */
  public boolean isUrgent() {
    return !pushed.isEmpty();
  }
}
