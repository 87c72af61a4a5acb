// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.mqtt;

import io.rhizome.mesh.v1.MessageSerials;
import io.rhizome.mesh.v1.MessageSerials.Range;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives each message of a persistent session a serial that only its redelivery repeats.
 * Thread-safe; does not block.
 *
 * <p>A serial is a random salt for the connection, and a position: the packet number, counted on
 * past 65,535 so that it never repeats. A message without the DUP flag always gets a new serial.
 *
 * <p>A message with the flag may be new too, because the broker may have sent it into a dead
 * connection. It gets an earlier serial only if its number cannot have been given out again:
 *
 * <ul>
 *   <li>Most brokers count their numbers up. Any number since the last confirmed acknowledgement
 *       then names one message. That range is the {@linkplain #notes notes} for the next owner,
 *       which stay right if they are a few seconds old.
 *   <li>Others, such as HiveMQ, take the lowest free number, so an acknowledged number may name a
 *       new message at once. Notes would always be too old, and have no ranges. This node itself
 *       can tell the two apart if the broker closed the connection, so that nothing it sent is
 *       missing. It also can if a message was left unacknowledged: redeliveries keep their order,
 *       so every new message comes after that one.
 * </ul>
 *
 * <p>In doubt the serial is new. A receiver can live with a duplicate, but not with a loss.
 */
public final class MessageIds {
  /** A number up to this far after the last one counts as higher, and any other as used again. */
  private static final int HALF_CYCLE = Packets.MAX_NUMBER / 2;

  /** A broker that takes the lowest free number never has this many messages in flight. */
  private static final int RISES_OF_A_COUNTER = 2_048;

  /** An acknowledgement counts as confirmed after the answers to this many later pings. */
  private static final int CONFIRMING_PINGS = 2;

  /** Bounds the acknowledged messages that wait for their confirmation. */
  private static final int MAX_UNCONFIRMED = 8_192;

  private static final int MAX_NOTED_RANGES = 64;

  private final LongSupplier salts;

  /** The messages of earlier connections that may come again, in the broker's order. */
  private final Deque<Range> earlier = new ArrayDeque<>();

  private boolean reusesNumbers;

  /** True if this node has had a connection since it last took notes from elsewhere. */
  private boolean own;

  private @Nullable Series current;

  /** Creates the ids of a session, with a source of random numbers. */
  public MessageIds(LongSupplier salts) {
    this.salts = salts;
  }

  /** Returns what the next owner must know; empty if another node has had the session since. */
  public synchronized Optional<MessageSerials> notes() {
    if (!own) {
      return Optional.empty();
    }
    MessageSerials.Builder notes = MessageSerials.newBuilder().setReusesNumbers(reusesNumbers);
    if (!reusesNumbers) {
      Deque<Range> ranges = current == null ? earlier : current.ranges(true);
      ranges.stream().limit(MAX_NOTED_RANGES).forEach(notes::addRanges);
    }
    return Optional.of(notes.build());
  }

  /** Takes the notes of the last owner, unless this node is connected itself. */
  public synchronized void adopt(MessageSerials notes) {
    if (current == null) {
      own = false;
      reusesNumbers = notes.getReusesNumbers();
      earlier.clear();
      notes.getRangesList().stream().limit(MAX_NOTED_RANGES).forEach(earlier::add);
    }
  }

  /** Forgets adopted ranges, after so long that the broker's numbers may have come round. */
  public synchronized void expireAdopted() {
    if (!own) {
      earlier.clear();
    }
  }

  /** Begins a connection. Nothing comes again unless the broker has resumed the session. */
  synchronized Series open(boolean resumed) {
    if (current != null) {
      current.end(false);
    }
    if (!resumed) {
      earlier.clear();
    }
    own = true;
    current = new Series();
    return current;
  }

  private static int numberAt(long position) {
    return Math.floorMod(position - 1, Packets.MAX_NUMBER) + 1;
  }

  /** Returns the first position from {@code start} on that has this packet number. */
  private static long positionOf(int number, long start) {
    return start + Math.floorMod(number - start, Packets.MAX_NUMBER);
  }

  private static Range range(long salt, long first, long last) {
    return Range.newBuilder().setSalt(salt).setFirst(first).setLast(last).build();
  }

  /** One arrival of a message. */
  static final class Delivery {
    private final long salt;
    private final long position;

    /** The count of answered pings that confirms the acknowledgement, once that is sent. */
    private long confirmedAt = Long.MAX_VALUE;

    private Delivery(long salt, long position) {
      this.salt = salt;
      this.position = position;
    }

    String serial() {
      return salt + "/" + position;
    }
  }

  /** The messages of one connection, which are acknowledged in the order of their arrival. */
  final class Series {
    private final long salt = salts.getAsLong();

    /** The messages that the broker may still hold. */
    private final Deque<Delivery> deliveries = new ArrayDeque<>();

    private final Map<Integer, Delivery> byNumber = new HashMap<>();
    private long lastPosition;
    private int lastNumber;
    private long atMostOnceCount;
    private int rises;
    private int unacknowledged;
    private long pingsSent;
    private long pingsAnswered;

    /** Identifies a message, whose number is 0 at QoS 0. */
    Delivery identify(int number, boolean duplicate) {
      synchronized (MessageIds.this) {
        if (number == 0) {
          return new Delivery(salt, - ++atMostOnceCount);
        }
        Delivery same = byNumber.get(number);
        if (duplicate && same != null) {
          // Some brokers of 3.1.1 repeat a message within a connection if its result takes long.
          return same;
        }
        Delivery delivery = null;
        if (equals(current)) {
          observe(number);
          delivery = duplicate ? takeEarlier(number) : null;
          if (delivery == null) {
            // All redeliveries come before the first new message.
            earlier.clear();
          }
        }
        if (delivery == null) {
          lastPosition = positionOf(number, lastPosition + 1);
          delivery = new Delivery(salt, lastPosition);
        }
        deliveries.add(delivery);
        byNumber.put(number, delivery);
        unacknowledged++;
        return delivery;
      }
    }

    /** Learns how the broker numbers messages. A number that returns confirms its earlier use. */
    private void observe(int number) {
      if (lastNumber != 0 && positionOf(number, lastNumber + 1L) - lastNumber > HALF_CYCLE) {
        reusesNumbers = true;
        rises = 0;
      } else if (++rises == RISES_OF_A_COUNTER) {
        reusesNumbers = false;
      }
      lastNumber = number;
      while (byNumber.containsKey(number)) {
        forgetOldest();
      }
    }

    private void forgetOldest() {
      Delivery oldest = deliveries.remove();
      byNumber.remove(numberAt(oldest.position), oldest);
    }

    private @Nullable Delivery takeEarlier(int number) {
      for (Range range = earlier.poll(); range != null; range = earlier.poll()) {
        long position = positionOf(number, range.getFirst());
        if (position <= range.getLast()) {
          if (position < range.getLast()) {
            earlier.addFirst(range(range.getSalt(), position + 1, range.getLast()));
          }
          return new Delivery(range.getSalt(), position);
        }
      }
      return null;
    }

    void onAcknowledged(Delivery delivery) {
      synchronized (MessageIds.this) {
        unacknowledged -= delivery.confirmedAt == Long.MAX_VALUE ? 1 : 0;
        delivery.confirmedAt = pingsSent + CONFIRMING_PINGS;
        if (deliveries.size() - unacknowledged > MAX_UNCONFIRMED) {
          forgetOldest();
        }
      }
    }

    void onPingSent() {
      synchronized (MessageIds.this) {
        pingsSent++;
      }
    }

    void onPingAnswered() {
      synchronized (MessageIds.this) {
        pingsAnswered++;
        while (!deliveries.isEmpty() && deliveries.element().confirmedAt <= pingsAnswered) {
          forgetOldest();
        }
        // A broker that holds no unacknowledged message of ours has sent all that it had.
        if (equals(current) && deliveries.isEmpty() && pingsAnswered >= CONFIRMING_PINGS) {
          earlier.clear();
        }
      }
    }

    /** Ends the connection, and keeps the serials that the next one may repeat. */
    void end(boolean byBroker) {
      synchronized (MessageIds.this) {
        if (equals(current)) {
          Deque<Range> ranges = ranges(false);
          earlier.clear();
          if (!reusesNumbers || byBroker || unacknowledged > 0) {
            earlier.addAll(ranges);
          }
          current = null;
        }
      }
    }

    /** Lists the messages that may come again; if {@code ahead}, also those of the next seconds. */
    private Deque<Range> ranges(boolean ahead) {
      Deque<Range> ranges = new ArrayDeque<>();
      for (Delivery delivery : deliveries) {
        append(ranges, range(delivery.salt, delivery.position, delivery.position));
      }
      earlier.forEach(range -> append(ranges, range));
      if (ahead) {
        // The connection's first new message may have any number.
        int count = lastPosition == 0 ? Packets.MAX_NUMBER : HALF_CYCLE;
        append(ranges, range(salt, lastPosition + 1, lastPosition + count));
      }
      return ranges;
    }

    private void append(Deque<Range> ranges, Range next) {
      Range last = ranges.peekLast();
      if (!reusesNumbers && last != null && last.getSalt() == next.getSalt()) {
        ranges.removeLast();
        ranges.add(range(next.getSalt(), last.getFirst(), next.getLast()));
      } else {
        ranges.add(next);
      }
    }
  }
}
