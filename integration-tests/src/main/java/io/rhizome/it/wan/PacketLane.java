// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/**
 * One direction of an uplink: a drop-tail queue, a transmitter of fixed rate, and a delay line.
 * Packets keep their order. Thread-safe.
 */
final class PacketLane {
  /** Bounds memory at 30 MB. It is enough for 1 Gbit/s with a delay of 240 ms. */
  private static final int MAX_PACKETS_IN_FLIGHT = 20_000;

  /** The time that one byte takes at 1 kbit/s. */
  private static final long BYTE_NANOS = 8_000_000;

  private final RandomGenerator random;
  private final Deque<InFlight> inFlight = new ArrayDeque<>();
  private WanLink link;
  private boolean cut;

  /** The time at which the transmitter will have sent all that it accepted. */
  private long idleAtNanos;

  private long deliveredBytes;
  private long droppedPackets;

  @SuppressWarnings("ArrayRecordComponent") // Never compared or shared.
  private record InFlight(long arrivalNanos, byte[] packet) {}

  PacketLane(WanLink link, RandomGenerator random, long nowNanos) {
    this.link = link;
    this.random = random;
    this.idleAtNanos = nowNanos;
  }

  /** Applies to packets that are offered from now on. */
  synchronized void setLink(WanLink link) {
    this.link = link;
  }

  /** Begins or ends an outage. Its beginning also drops the packets in flight. */
  synchronized void setCut(boolean cut) {
    this.cut = cut;
    if (cut) {
      droppedPackets += inFlight.size();
      inFlight.clear();
    }
  }

  synchronized void offer(byte[] packet, long nowNanos) {
    long waitNanos = Math.max(0, idleAtNanos - nowNanos);
    if (cut || waitNanos > link.queue().toNanos() || inFlight.size() >= MAX_PACKETS_IN_FLIGHT) {
      droppedPackets++;
      return;
    }
    idleAtNanos = nowNanos + waitNanos + packet.length * BYTE_NANOS / link.kbit();
    // A packet that is lost on the way has still taken its time on the link.
    if (random.nextDouble() < link.loss()) {
      droppedPackets++;
    } else {
      inFlight.add(new InFlight(idleAtNanos + link.delay().toNanos(), packet));
    }
  }

  /** Delivers the packets that have arrived, and returns the time until the next one does. */
  synchronized long deliver(long nowNanos, Consumer<byte[]> receiver) {
    while (!inFlight.isEmpty()) {
      long remainingNanos = inFlight.element().arrivalNanos() - nowNanos;
      if (remainingNanos > 0) {
        return remainingNanos;
      }
      byte[] packet = inFlight.remove().packet();
      deliveredBytes += packet.length;
      receiver.accept(packet);
    }
    return Long.MAX_VALUE;
  }

  synchronized int packetsInFlight() {
    return inFlight.size();
  }

  synchronized long deliveredBytes() {
    return deliveredBytes;
  }

  synchronized long droppedPackets() {
    return droppedPackets;
  }
}
