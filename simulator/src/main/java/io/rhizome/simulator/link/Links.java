// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.link;

import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Carries each message over one link, as a warm TCP connection would. Not thread-safe.
 *
 * <p>A message waits at its site until both the uplink and its link are free; the oldest goes
 * first. It arrives once the slower of the two has passed it, and the link's delay is over. If the
 * links of the receiver share a downlink, the message also waits for that.
 *
 * <p>A link that goes down loses the messages that wait for it and those that have not fully
 * arrived. Their bytes count as far as they had crossed.
 */
public final class Links implements Carrier {
  /** The most messages that wait to leave a site, or to enter it. */
  public static final int MAX_WAITING = 10_000;

  /** Stands for all senders in a {@link QueueVisitor}. */
  public static final int ANY_SITE = -1;

  /** The frames and headers of one call or answer, and the packet that acknowledges it. */
  private static final int MESSAGE_BYTES = 300;

  /** The share that TLS, TCP and IP add to a large message, with its acknowledgements. */
  private static final double OVERHEAD = 0.055;

  /** Linux's shortest retransmission time-out, which doubles with each try. */
  private static final long RETRANSMIT_NANOS = 200_000_000;

  /**
   * Under a loss of p, TCP sends this / √p bytes a round trip: segments of 1,448 bytes times √1.5
   * (Mathis et al., 1997).
   */
  private static final double LOSS_WINDOW_BYTES = 1_773;

  private static final int MAX_TRIES = 9;

  /** Within a site, each message has 10 Gbit/s for itself. */
  private static final double LAN_NANOS_PER_BYTE = 0.8;

  private final VirtualTime time;
  private final EventQueue events;
  private final Wiring wiring;
  private final Settings settings;
  private final SplittableRandom random;
  private final Port[] ports;

  /** The directions that have had a rate of their own. */
  private final Map<Long, Pipe> directions = new LinkedHashMap<>();

  /** The messages that have begun to cross. Each knows its position. */
  private final List<Transit> crossing = new ArrayList<>();

  private long transits;

  /**
   * The properties that all links share.
   *
   * @param jitter the most extra delay of a message, as a share of its link's delay
   * @param retransmit false if a lost message is never sent again
   */
  public record Settings(int sites, double jitter, boolean retransmit) {}

  /** Receives the lengths of queues that are not empty. */
  public interface QueueVisitor {
    /** Called with the messages that wait between two sites, either of which may be any site. */
    void visit(int from, int to, int messages, long payloadBytes);
  }

  /**
   * A message that a sender has given to a link.
   *
   * @param connected true if the sender has a connection, which outlasts a cut of the link
   */
  private record Order(
      Message message,
      int from,
      int to,
      BooleanSupplier senderRuns,
      boolean connected,
      Runnable arrive) {}

  /** One try to send the bytes of a message that have not crossed yet. */
  private static final class Transit {
    final long number;
    final Order order;
    final long bytes;
    final int tries;

    /** True if the drop of an earlier try is on record. */
    final boolean recorded;

    /** The position in {@link Links#crossing}; -1 before and after. */
    int position = -1;

    /**
     * The time at which the last byte leaves the sender. A downlink holds the sender back, as TCP
     * does, so this is far away while the message waits for one.
     */
    long sentNanos;

    long delayNanos;

    /** The link's time for a byte when the message started. */
    double linkNanosPerByte;

    /** The arrival of the first byte; far away while the message waits for the downlink. */
    long firstNanos = Long.MAX_VALUE;

    long lastNanos;

    Transit(long number, Order order, long bytes, int tries, boolean recorded) {
      this.number = number;
      this.order = order;
      this.bytes = bytes;
      this.tries = tries;
      this.recorded = recorded;
    }
  }

  /** The queues of one site. */
  private final class Port {
    final Pipe uplink = new Pipe();
    final Pipe downlink = new Pipe();

    /** The messages that wait for each neighbour. No queue is empty. */
    final SortedMap<Integer, Deque<Transit>> outgoing = new TreeMap<>();

    final Deque<Transit> incoming = new ArrayDeque<>(0);
    final Alarm sender = new Alarm(events, () -> sendWaiting(this));
    final Alarm receiver = new Alarm(events, () -> receiveWaiting(this));
    int outgoingCount;
  }

  /** Creates idle links. */
  public Links(
      VirtualTime time,
      EventQueue events,
      Wiring wiring,
      Settings settings,
      SplittableRandom random) {
    this.time = time;
    this.events = events;
    this.wiring = wiring;
    this.settings = settings;
    this.random = random;
    ports = Stream.generate(Port::new).limit(settings.sites()).toArray(Port[]::new);
  }

  /** Returns the size of a message with its headers. */
  private static long wireBytes(long payloadBytes) {
    return MESSAGE_BYTES + Math.round(payloadBytes * (1 + OVERHEAD));
  }

  /** Sends a message on a connection, which sends the rest again if a cut link comes back. */
  @Override
  public void send(Message message, int to, BooleanSupplier senderRuns, Runnable arrive) {
    begin(new Order(message, message.site(), to, senderRuns, true, arrive));
  }

  /**
   * Sends a message without a connection, so that a cut or a crash at either end loses it for good.
   */
  public void sendPacket(Message message, int to, BooleanSupplier endsRun, Runnable arrive) {
    begin(new Order(message, message.site(), to, endsRun, false, arrive));
  }

  private void begin(Order order) {
    long bytes = wireBytes(order.message().payloadBytes());
    if (order.from() == order.to()) {
      after(
          drawDelay(order.from(), order.to()) + Math.round(bytes * LAN_NANOS_PER_BYTE),
          order.arrive());
    } else {
      offer(new Transit(transits++, order, bytes, 0, false));
    }
  }

  private void offer(Transit transit) {
    Order order = transit.order;
    double loss = wiring.loss(order.from(), order.to());
    Port port = ports[order.from()];
    if (loss >= 1) {
      boolean linked = wiring.isEverLinked(order.from(), order.to());
      lose(transit, linked ? DropReason.CUT : DropReason.NO_LINK, 0);
    } else if (loss > 0 && retransmits(order) && random.nextDouble() < loss) {
      countLoss(order);
      if (!sendAgain(transit, 0, transit.recorded)) {
        record(transit, DropReason.LOSS);
      }
    } else if (order.message().kind() == Traffic.PING) {
      sendPing(transit);
    } else if (port.outgoingCount == 0 && startNanos(order.from(), order.to()) <= now()) {
      start(transit);
    } else if (port.outgoingCount >= MAX_WAITING) {
      record(transit, DropReason.QUEUE_FULL);
    } else {
      port.outgoing.computeIfAbsent(order.to(), first -> new ArrayDeque<>()).add(transit);
      port.outgoingCount++;
      sendWaiting(port);
    }
  }

  /** Pings and handshakes belong to a connection, whatever happens to its messages. */
  private boolean retransmits(Order order) {
    return settings.retransmit() || order.message().kind() == Traffic.PING;
  }

  private void countLoss(Order order) {
    if (order.message().kind() != Traffic.PING) {
      wiring.onLost(order.from(), order.to());
    }
  }

  private void sendPing(Transit ping) {
    Order order = ping.order;
    if (!countDatagram(order.from(), order.to(), ping.bytes)) {
      var _ = sendAgain(ping, 0, false);
      return;
    }
    after(
        drawDelay(order.from(), order.to()),
        () -> {
          if (wiring.loss(order.from(), order.to()) >= 1) {
            lose(ping, DropReason.CUT, 0);
          } else {
            arrive(order);
          }
        });
  }

  /** Sends a datagram, which waits behind no message and is not sent again. */
  public void sendDatagram(int from, int to, long bytes, Runnable arrive) {
    if (countDatagram(from, to, bytes) && random.nextDouble() >= wiring.loss(from, to)) {
      after(
          drawDelay(from, to),
          () -> {
            if (wiring.loss(from, to) < 1) {
              arrive.run();
            }
          });
    }
  }

  /**
   * Takes the bytes of a datagram from the rate of its link. Returns false if the link is down, or
   * too thin for its datagrams.
   */
  public boolean countDatagram(int from, int to, long bytes) {
    if (from == to) {
      return true;
    }
    double own = wiring.linkNanosPerByte(from, to);
    boolean passes =
        wiring.loss(from, to) < 1
            && (own == 0 || direction(from, to).passDatagram(now(), bytes * own))
            && ports[from].uplink.passDatagram(now(), bytes * wiring.uplinkNanosPerByte(from))
            && ports[to].downlink.passDatagram(now(), bytes * wiring.downlinkNanosPerByte(to));
    if (passes) {
      wiring.onCarried(from, to, Traffic.CONTROL, bytes, now());
    }
    return passes;
  }

  /** Starts the messages of a site whose turn has come. */
  public void sendWaiting(int site) {
    sendWaiting(ports[site]);
  }

  private void sendWaiting(Port port) {
    while (port.outgoingCount > 0) {
      Transit next = null;
      long earliestNanos = Long.MAX_VALUE;
      for (Deque<Transit> queue : port.outgoing.values()) {
        Transit first = queue.element();
        long startNanos = startNanos(first.order.from(), first.order.to());
        earliestNanos = Math.min(earliestNanos, startNanos);
        if (startNanos <= now() && (next == null || first.number < next.number)) {
          next = first;
        }
      }
      if (next == null) {
        port.sender.setFor(earliestNanos);
        return;
      }
      Deque<Transit> queue = Objects.requireNonNull(port.outgoing.get(next.order.to()));
      queue.remove();
      if (queue.isEmpty()) {
        port.outgoing.remove(next.order.to());
      }
      port.outgoingCount--;
      start(next);
    }
  }

  private void start(Transit transit) {
    int from = transit.order.from();
    int to = transit.order.to();
    double uplinkNanos = transit.bytes * wiring.uplinkNanosPerByte(from);
    transit.linkNanosPerByte = linkNanosPerByte(from, to);
    double linkNanos = transit.bytes * transit.linkNanosPerByte;
    transit.sentNanos = ports[from].uplink.occupy(now(), transit.number, uplinkNanos);
    if (linkNanos > 0) {
      long passedNanos = direction(from, to).occupy(now(), transit.number, linkNanos);
      transit.sentNanos = Math.max(transit.sentNanos, passedNanos);
    }
    transit.delayNanos = drawDelay(from, to);
    transit.lastNanos = transit.sentNanos + transit.delayNanos;
    transit.position = crossing.size();
    crossing.add(transit);
    double downlinkNanos = transit.bytes * wiring.downlinkNanosPerByte(to);
    if (downlinkNanos > 0) {
      transit.sentNanos = Math.max(transit.sentNanos, (long) (now() + downlinkNanos));
      after(transit.delayNanos, () -> awaitDownlink(transit));
    } else {
      transit.firstNanos = now() + transit.delayNanos;
      events.at(transit.lastNanos, () -> deliver(transit));
    }
  }

  /** Returns the time for a byte that a link's own bandwidth and its loss allow. */
  private double linkNanosPerByte(int from, int to) {
    double loss = settings.retransmit() ? wiring.loss(from, to) : 0;
    return Math.max(
        wiring.linkNanosPerByte(from, to),
        loss == 0 ? 0 : rttNanos(from, to) * Math.sqrt(loss) / LOSS_WINDOW_BYTES);
  }

  private void awaitDownlink(Transit transit) {
    Port port = ports[transit.order.to()];
    if (transit.position < 0) {
      return;
    }
    if (port.incoming.size() >= MAX_WAITING) {
      endCrossing(transit);
      record(transit, DropReason.QUEUE_FULL);
    } else {
      transit.sentNanos = Long.MAX_VALUE;
      port.incoming.add(transit);
      receiveWaiting(port);
    }
  }

  private void receiveWaiting(Port port) {
    while (!port.incoming.isEmpty() && port.downlink.freeNanos() <= now()) {
      Transit transit = port.incoming.remove();
      double nanos = transit.bytes * wiring.downlinkNanosPerByte(transit.order.to());
      transit.firstNanos = now();
      transit.lastNanos =
          Math.max(transit.lastNanos, port.downlink.occupy(now(), transit.number, nanos));
      transit.sentNanos = transit.lastNanos - transit.delayNanos;
      events.at(transit.lastNanos, () -> deliver(transit));
    }
    if (!port.incoming.isEmpty()) {
      port.receiver.setFor(port.downlink.freeNanos());
    }
  }

  private void deliver(Transit transit) {
    if (transit.position < 0) {
      return;
    }
    Order order = transit.order;
    endCrossing(transit);
    count(transit, transit.bytes);
    if (!retransmits(order) && random.nextDouble() < wiring.loss(order.from(), order.to())) {
      countLoss(order);
      record(transit, DropReason.LOSS);
    } else {
      arrive(order);
    }
  }

  private static void arrive(Order order) {
    order.message().reach(order.to());
    order.arrive().run();
  }

  private void endCrossing(Transit transit) {
    Transit last = crossing.remove(crossing.size() - 1);
    if (last.number != transit.number) {
      last.position = transit.position;
      crossing.set(last.position, last);
    }
    transit.position = -1;
  }

  private void count(Transit transit, long bytes) {
    Order order = transit.order;
    order.message().account().onCarried(bytes);
    wiring.onCarried(order.from(), order.to(), order.message().kind(), bytes, transit.firstNanos);
  }

  /**
   * Loses the messages of links that are down, and those that a crashed sender has not sent. If a
   * link's rate has changed, the rest of its message crosses at the new rate.
   */
  public void onChange() {
    List<Transit> unfinished = new ArrayList<>();
    for (Transit transit : List.copyOf(crossing)) {
      Order order = transit.order;
      boolean atSender = transit.sentNanos > now();
      DropReason reason = faultOf(order, atSender);
      if (reason != null) {
        lose(transit, reason, interrupt(transit));
      } else if (atSender
          && transit.linkNanosPerByte != linkNanosPerByte(order.from(), order.to())) {
        long restBytes = transit.bytes - interrupt(transit);
        unfinished.add(
            new Transit(transit.number, order, restBytes, transit.tries, transit.recorded));
      }
    }
    unfinished.sort(Comparator.comparingLong(transit -> -transit.number));
    for (Transit rest : unfinished) {
      Port port = ports[rest.order.from()];
      port.outgoing.computeIfAbsent(rest.order.to(), first -> new ArrayDeque<>()).addFirst(rest);
      port.outgoingCount++;
    }
    for (Port port : ports) {
      port.incoming.removeIf(transit -> transit.position < 0);
      for (Deque<Transit> queue : port.outgoing.values()) {
        for (int left = queue.size(); left > 0; left--) {
          Transit transit = queue.remove();
          DropReason reason = faultOf(transit.order, true);
          if (reason == null) {
            queue.add(transit);
          } else {
            port.outgoingCount--;
            lose(transit, reason, 0);
          }
        }
      }
      port.outgoing.values().removeIf(Deque::isEmpty);
      sendWaiting(port);
      receiveWaiting(port);
    }
  }

  private @Nullable DropReason faultOf(Order order, boolean atSender) {
    if (wiring.loss(order.from(), order.to()) >= 1) {
      return DropReason.CUT;
    }
    return atSender && !order.senderRuns().getAsBoolean() ? DropReason.CRASH : null;
  }

  /** Takes a message off its link, and returns the bytes that have crossed. */
  private long interrupt(Transit transit) {
    Order order = transit.order;
    long crossedBytes = 0;
    if (transit.firstNanos < now()) {
      double share =
          (double) (now() - transit.firstNanos) / (transit.lastNanos - transit.firstNanos);
      crossedBytes = (long) (transit.bytes * share);
      count(transit, crossedBytes);
    }
    endCrossing(transit);
    ports[order.from()].uplink.release(now(), transit.number);
    ports[order.to()].downlink.release(now(), transit.number);
    direction(order.from(), order.to()).release(now(), transit.number);
    return crossedBytes;
  }

  private void lose(Transit transit, DropReason reason, long crossedBytes) {
    record(transit, reason);
    if (transit.order.connected() && retransmits(transit.order)) {
      var _ = sendAgain(transit, crossedBytes, true);
    }
  }

  /** Schedules the next try, and returns false if there is none left. */
  private boolean sendAgain(Transit lost, long crossedBytes, boolean recorded) {
    Order order = lost.order;
    if (lost.tries + 1 >= MAX_TRIES) {
      return false;
    }
    after(
        rttNanos(order.from(), order.to()) + (RETRANSMIT_NANOS << lost.tries),
        () -> {
          boolean senderRuns = order.senderRuns().getAsBoolean();
          if (senderRuns && order.message().isWanted()) {
            offer(
                new Transit(
                    transits++, order, lost.bytes - crossedBytes, lost.tries + 1, recorded));
          } else if (!recorded) {
            drop(order.message(), order.to(), senderRuns ? DropReason.LOSS : DropReason.CRASH);
          }
        });
    return true;
  }

  private void record(Transit transit, DropReason reason) {
    if (!transit.recorded) {
      drop(transit.order.message(), transit.order.to(), reason);
    }
  }

  @Override
  public void drop(Message message, DropReason reason) {
    drop(message, message.site(), reason);
  }

  /** Records that a message that was meant for a neighbour will not get there. */
  public void drop(Message message, int to, DropReason reason) {
    message.account().onDropped(reason);
    wiring.onDropped(message, to, reason);
  }

  /** Returns the time from which a site's uplink may start a message. */
  public long freeNanos(int site) {
    return ports[site].uplink.freeNanos();
  }

  /** Returns the time from which a site may start a message on one of its links. */
  public long startNanos(int from, int to) {
    Pipe direction = directions.isEmpty() ? null : directions.get(key(from, to));
    return Math.max(freeNanos(from), direction == null ? 0 : direction.freeNanos());
  }

  /** Returns the time that a link needs to send messages with so many bytes in all. */
  public long sendingNanos(int from, int to, int messages, long payloadBytes) {
    double bytes = (double) messages * MESSAGE_BYTES + payloadBytes * (1 + OVERHEAD);
    return (long) (bytes * Math.max(wiring.uplinkNanosPerByte(from), linkNanosPerByte(from, to)));
  }

  /** Returns the current round trip, without jitter and queues. */
  public long rttNanos(int one, int other) {
    return wiring.delayNanos(one, other) + wiring.delayNanos(other, one);
  }

  /** Tells the queue of each link, and that of each downlink. */
  public void visitQueues(QueueVisitor visitor) {
    for (int site = 0; site < ports.length; site++) {
      for (Map.Entry<Integer, Deque<Transit>> link : ports[site].outgoing.entrySet()) {
        visit(visitor, site, link.getKey(), link.getValue());
      }
      visit(visitor, ANY_SITE, site, ports[site].incoming);
    }
  }

  private static void visit(QueueVisitor visitor, int from, int to, Deque<Transit> queue) {
    if (!queue.isEmpty()) {
      long bytes = queue.stream().mapToLong(each -> each.order.message().payloadBytes()).sum();
      visitor.visit(from, to, queue.size(), bytes);
    }
  }

  private Pipe direction(int from, int to) {
    return directions.computeIfAbsent(key(from, to), first -> new Pipe());
  }

  private long key(int from, int to) {
    return (long) from * ports.length + to;
  }

  private long drawDelay(int from, int to) {
    return Math.round(wiring.delayNanos(from, to) * (1 + settings.jitter() * random.nextDouble()));
  }

  private void after(long nanos, Runnable action) {
    events.at(now() + nanos, action);
  }

  private long now() {
    return time.nowNanos();
  }
}
