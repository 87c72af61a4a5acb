// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.members.RemoteTimeouts;
import io.rhizome.gossip.swim.port.PacketSource;
import io.rhizome.gossip.swim.records.Message;
import io.rhizome.gossip.swim.spread.PacketPacker;
import io.rhizome.gossip.swim.spread.PacketSink;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * Carries updates to one member across a metered link, each once. Every packet begins with a ping,
 * and is repeated until its ack arrives. Anti-entropy repairs what overflows the queue or is lost
 * {@value #MAX_SENDS} times.
 */
final class Bridge {
  private static final int MAX_QUEUED = 4_096;
  private static final int MAX_SENDS = 3;

  /** Four full packets take about half a second at 64 kbit/s. */
  private static final int MAX_IN_FLIGHT = 4;

  /** The wait for further updates that can share a packet. */
  private static final long BATCH_NANOS = 100_000_000L;

  final Peer peer;

  /** The time at which the member last sent a summary, or at which the bridge was opened. */
  long calledNanos;

  /** The origin of the member's last summary. Behind a NAT, only this address reaches it. */
  @Nullable PacketSource caller;

  private final Deque<Message> queued = new ArrayDeque<>();
  private final List<Packet> inFlight = new ArrayList<>();
  private long batchNanos;

  private record Packet(long nonce, List<Message> messages, int sends, long repeatNanos) {}

  Bridge(Peer peer, long now) {
    this.peer = peer;
    this.calledNanos = now;
  }

  void add(long now, Message update) {
    if (queued.isEmpty()) {
      batchNanos = now + BATCH_NANOS;
    }
    if (queued.size() < MAX_QUEUED) {
      queued.add(update);
    }
  }

  void onAck(long nonce) {
    inFlight.removeIf(packet -> packet.nonce() == nonce);
  }

  /** Sends the packets that are due. */
  void onTick(long now, Random random, PacketSink sink) {
    for (Packet packet : List.copyOf(inFlight)) {
      if (now - packet.repeatNanos() >= 0) {
        inFlight.remove(packet);
        if (packet.sends() < MAX_SENDS) {
          send(now, packet, sink);
        }
      }
    }
    while (canSend() && now - batchNanos >= 0) {
      send(now, nextPacket(random.nextLong()), sink);
    }
  }

  long nextDeadlineNanos(long fallback) {
    long next = canSend() ? Math.min(fallback, batchNanos) : fallback;
    for (Packet packet : inFlight) {
      next = Math.min(next, packet.repeatNanos());
    }
    return next;
  }

  boolean isIdle() {
    return queued.isEmpty() && inFlight.isEmpty();
  }

  private boolean canSend() {
    return !queued.isEmpty() && inFlight.size() < MAX_IN_FLIGHT;
  }

  private Packet nextPacket(long nonce) {
    Message ping = new Message.Ping(nonce, peer.id);
    List<Message> messages = new ArrayList<>(List.of(ping));
    int bytes = ping.bytes();
    do {
      bytes += queued.getFirst().bytes();
      messages.add(queued.removeFirst());
    } while (!queued.isEmpty() && bytes + queued.getFirst().bytes() <= Message.PACKET_BYTES);
    return new Packet(nonce, messages, 0, 0);
  }

  private void send(long now, Packet packet, PacketSink sink) {
    // The largest record does not fit beside the ping.
    PacketPacker packer = new PacketPacker(sink);
    packet.messages().forEach(packer::add);
    packer.flush();
    long repeat = now + RemoteTimeouts.meteredProbeNanos(peer);
    inFlight.add(new Packet(packet.nonce(), packet.messages(), packet.sends() + 1, repeat));
  }
}
