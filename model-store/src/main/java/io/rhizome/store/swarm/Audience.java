// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

import io.rhizome.gossip.NodeId;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * The giving side of a swarm: the nodes that ask this node for one file. It introduces them to each
 * other, so no tracker is needed, and remembers which chunks have left the site, so that they can
 * ask for the others first.
 *
 * <p>A node with the whole file serves at most {@value #MAX_SERVED} nodes of other sites, spread
 * over the sites. If hundreds shared its uplink, none would complete a chunk that it could pass on.
 * Not thread-safe.
 */
public final class Audience {
  private static final int MAX_SERVED = 12;
  private static final int MAX_KNOWN = 1_024;
  private static final int MAX_INTRODUCED = 8;

  /** Three times the interval at which a fetching node repeats its holdings. */
  private static final long SERVED_NANOS = 15_000_000_000L;

  private static final long KNOWN_NANOS = 120_000_000_000L;

  private final String site;
  private final RandomGenerator random;
  private final SortedMap<NodeId, Asker> known = new TreeMap<>();
  private final SortedMap<NodeId, Asker> served = new TreeMap<>();
  private final BitSet exported = new BitSet();

  /** The chunk that each served node began last. It may be unfinished when the node is dropped. */
  private final SortedMap<NodeId, Integer> lastBegun = new TreeMap<>();

  private record Asker(SwarmPeer peer, long askedAt) {}

  /** Creates the audience of a node in a site, which is empty if it has none. */
  public Audience(String site, RandomGenerator random) {
    this.site = site;
    this.random = random;
  }

  /** Answers a peer while this node is still fetching the file. */
  public Offer answerFetching(long nowNanos, SwarmPeer asker, Holdings own) {
    markServed(nowNanos, asker);
    return new Offer(Offer.Kind.FETCHING, own, new BitSet(), introduce(nowNanos, asker));
  }

  /**
   * Answers a peer once this node has the whole file.
   *
   * @param insists true if the peer gets nothing elsewhere; it is then served in any case
   */
  public Offer answerComplete(long nowNanos, SwarmPeer asker, boolean insists) {
    served.values().stream()
        .filter(other -> nowNanos - other.askedAt() > SERVED_NANOS)
        .map(Asker::peer)
        .toList()
        .forEach(this::stopServing);
    List<SwarmPeer> others = introduce(nowNanos, asker);
    if (!asker.isIn(site) && !insists && !makePlaceFor(asker)) {
      return new Offer(Offer.Kind.BUSY, Holdings.NONE, new BitSet(), others);
    }
    markServed(nowNanos, asker);
    return new Offer(Offer.Kind.COMPLETE, Holdings.NONE, (BitSet) exported.clone(), others);
  }

  /** Records that this node sends the beginning of a chunk to a peer. */
  public void onSending(SwarmPeer asker, int chunk) {
    // A node that has lost its place will not finish the chunk.
    if (served.containsKey(asker.id())) {
      exported.set(chunk);
      lastBegun.put(asker.id(), chunk);
    }
  }

  /** True if nobody has asked for so long that this object can be dropped. */
  public boolean isGone(long nowNanos) {
    known.values().removeIf(asker -> nowNanos - asker.askedAt() > KNOWN_NANOS);
    return known.isEmpty();
  }

  /** True if a peer can be served, if need be in place of a node whose site has several places. */
  private boolean makePlaceFor(SwarmPeer asker) {
    if (served.size() < MAX_SERVED || served.containsKey(asker.id())) {
      return true;
    }
    long own = servedIn(asker.site());
    Optional<SwarmPeer> crowded =
        served.values().stream()
            .map(Asker::peer)
            .filter(p -> servedIn(p.site()) > own + 1)
            .findFirst();
    crowded.ifPresent(this::stopServing);
    return crowded.isPresent();
  }

  /** Offers the peer's last chunk again. Otherwise all would wait for it at the end. */
  private void stopServing(SwarmPeer peer) {
    served.remove(peer.id());
    Integer chunk = lastBegun.remove(peer.id());
    if (chunk != null) {
      exported.clear(chunk);
    }
  }

  private long servedIn(String other) {
    return served.values().stream().filter(asker -> asker.peer().isIn(other)).count();
  }

  private void markServed(long nowNanos, SwarmPeer asker) {
    if (!asker.isIn(site) && (served.size() < MAX_KNOWN || served.containsKey(asker.id()))) {
      served.put(asker.id(), new Asker(asker, nowNanos));
    }
  }

  /** Remembers a peer, and draws some others for it. Random links keep a swarm's paths short. */
  private List<SwarmPeer> introduce(long nowNanos, SwarmPeer asker) {
    if (isGone(nowNanos)) {
      exported.clear();
    }
    known.remove(asker.id());
    List<SwarmPeer> others = new ArrayList<>();
    int seen = 0;
    for (Asker other : known.values()) {
      int place = seen < MAX_INTRODUCED ? seen : random.nextInt(seen + 1);
      if (place == others.size() && place < MAX_INTRODUCED) {
        others.add(other.peer());
      } else if (place < MAX_INTRODUCED) {
        others.set(place, other.peer());
      }
      seen++;
    }
    if (known.size() < MAX_KNOWN) {
      known.put(asker.id(), new Asker(asker, nowNanos));
    }
    return others;
  }
}
