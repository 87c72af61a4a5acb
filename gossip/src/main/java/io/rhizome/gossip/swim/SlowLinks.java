// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import io.rhizome.gossip.Backoff;
import io.rhizome.gossip.swim.members.Peer;
import io.rhizome.gossip.swim.members.Probe;
import io.rhizome.gossip.swim.paths.RelayPathSelector;
import io.rhizome.gossip.swim.port.SwimOutput;
import io.rhizome.gossip.swim.records.Message;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Finds the direct links that a detour beats, by timing indirect probes. Most slow links are merely
 * long, and lists of links would cost every member traffic for no gain.
 */
final class SlowLinks {
  /** From this round trip on, a path around a link may be clearly faster. */
  private static final long SLOW_NANOS = 100_000_000;

  private static final Backoff PAUSE_NANOS = new Backoff(4_000_000_000L, 300_000_000_000L);
  private static final int HELPERS = 3;

  private final PacketSender sender;
  private final Map<Peer, Race> races = new LinkedHashMap<>();
  private final Set<Peer> beaten = new LinkedHashSet<>();

  /** The latest indirect probes of a member, and the delay of its direct link at that time. */
  private record Race(long nonce, long startedNanos, long directNanos, long pauseNanos) {}

  SlowLinks(PacketSender sender) {
    this.sender = sender;
  }

  private static boolean isSlow(Peer peer) {
    return peer.status.usable()
        && !peer.metered
        && peer.delay().isConfirmed()
        && peer.delay().nanos() >= SLOW_NANOS;
  }

  /** Lets nearer members probe the target of an answered probe, if that is due. */
  void onAnswer(long now, Probe probe, SwimOutput out) {
    Peer peer = probe.peer;
    if (!isSlow(peer) || beaten.contains(peer)) {
      return;
    }
    long directNanos = peer.delay().nanos();
    Race last = races.get(peer);
    long pauseNanos =
        last == null || directNanos > last.directNanos() * 3 / 2 ? 0 : last.pauseNanos();
    if (last != null && now - last.startedNanos() < pauseNanos) {
      return;
    }
    Random random = new Random(probe.nonce);
    Race race = new Race(random.nextLong(), now, directNanos, PAUSE_NANOS.next(pauseNanos));
    races.put(peer, race);
    Predicate<Peer> nearer =
        helper ->
            helper.link.isNeighbour()
                && helper.delay().nanos() < RelayPathSelector.clearlyBelow(directNanos);
    for (Peer helper : sender.partners(now, random, HELPERS, nearer)) {
      sender.to(now, helper, out).send(List.of(new Message.PingRequest(race.nonce(), peer.id)));
    }
  }

  void onAck(long now, long nonce) {
    races.forEach((peer, race) -> {
      if (race.nonce() == nonce
          && now - race.startedNanos() < RelayPathSelector.clearlyBelow(race.directNanos())) {
        beaten.add(peer);
      }
    });
  }

  /**
   * Forgets the links that are no longer slow, and returns whether a detour has beaten any other.
   */
  boolean review() {
    races.keySet().removeIf(peer -> !isSlow(peer));
    beaten.retainAll(races.keySet());
    return !beaten.isEmpty();
  }
}
