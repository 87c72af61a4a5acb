// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.swim.members.MemberTable;
import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.port.SwimOutput;
import io.rhizome.gossip.swim.records.Message;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;

/**
 * Finds new neighbours in a sparse mesh with <em>hellos</em>: single pings whose loss means
 * nothing. They go in turn to all members out of reach, more often to those two links away, and at
 * once to one that was heard or has just been lost.
 */
final class NeighbourSearch {
  private static final long SECOND = 1_000_000_000L;

  /** The hellos in each second to all members, and as many again to those two links away. */
  private static final int PER_SECOND = 4;

  /** A lost neighbour gets a hello each second for this long. */
  private static final long LOST_NANOS = 10 * SECOND;

  /** The interval of hellos by stream, which find a link that drops datagrams. */
  private static final long STREAM_NANOS = 5 * SECOND;

  private final Random random;
  private final MemberTable table;
  private final PacketSender sender;
  private final Map<Peer, Hello> sent = new LinkedHashMap<>();
  private long streamedNanos;

  /** The latest hello to a member. Its nonce stays the same until it is answered. */
  private record Hello(long nonce, long sentNanos) {}

  NeighbourSearch(Random random, MemberTable table, PacketSender sender, long nowNanos) {
    this.random = random;
    this.table = table;
    this.sender = sender;
    streamedNanos = nowNanos;
  }

  /** Sends the hellos of one second. */
  void search(long now, Predicate<Peer> isTwoLinksAway, SwimOutput out) {
    sent.keySet().removeIf(peer -> table.get(peer.id) != peer);
    List<Peer> wanted = new ArrayList<>(table.all().ordered());
    wanted.removeIf(peer ->
        peer.metered
            || peer.status == Member.Status.LEFT
            || (peer.status.usable() && peer.link.isNeighbour())
            || !sender.isOpen(now, peer));
    Collections.shuffle(wanted, random);
    if (!wanted.isEmpty() && now - streamedNanos >= STREAM_NANOS) {
      streamedNanos = now;
      Peer peer = wanted.get(0);
      out.stream(peer.id, peer.contact.mesh(), hello(now, peer));
    }
    wanted.sort(Comparator.comparingLong(this::sentNanos));
    List<Predicate<Peer>> groups =
        List.of(peer -> peer.link.answeredSince(now - LOST_NANOS), isTwoLinksAway, peer -> true);
    for (Predicate<Peer> group : groups) {
      wanted.stream().filter(group).limit(PER_SECOND).forEach(peer -> greet(now, peer, out));
    }
  }

  private long sentNanos(Peer peer) {
    Hello last = sent.get(peer);
    return last == null ? Long.MIN_VALUE / 2 : last.sentNanos();
  }

  /** Sends a hello, unless the member has just had one. */
  void greet(long now, Peer peer, SwimOutput out) {
    if (now - sentNanos(peer) >= SECOND / 2) {
      sender.to(now, peer, out).send(hello(now, peer));
    }
  }

  private List<Message> hello(long now, Peer peer) {
    Hello last = sent.get(peer);
    long nonce = last == null ? random.nextLong() : last.nonce();
    sent.put(peer, new Hello(nonce, now));
    Message ping = new Message.Ping(nonce, peer.id);
    Message correction = table.correctionFor(peer.id);
    return correction == null ? List.of(ping) : List.of(ping, correction);
  }

  /** True if the member has not answered its latest hello. */
  boolean awaitsAnswer(Peer peer) {
    return sent.containsKey(peer);
  }

  /** True if an ack answers a hello. */
  boolean onAck(long now, Peer peer, long nonce) {
    Hello last = sent.get(peer);
    if (last == null || last.nonce() != nonce) {
      return false;
    }
    sent.remove(peer);
    if (!peer.link.hasEverAnswered()) {
      peer.delay().onRoundTrip(now - last.sentNanos());
    }
    return true;
  }

  void clear() {
    sent.clear();
  }
}
