// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

import io.rhizome.gossip.NodeId;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.Chunker;
import io.rhizome.store.swarm.Neighbour.State;
import java.util.BitSet;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Decides which chunk to request from a peer, so that each chunk crosses an uplink once.
 *
 * <ol>
 *   <li>Nothing comes from outside that a node of the site has or is fetching, and nothing over a
 *       priced link that a cheaper peer has or is fetching.
 *   <li>The origin is asked for chunks that have not left it yet. The others come from the sites
 *       that got them. Only if that takes long does the origin send them again.
 *   <li>Rendezvous hashing gives each chunk an owner among the site's fetching nodes. Another node
 *       fetches it from outside only if the owner has let it wait.
 *   <li>Of the remaining chunks, the rarest is taken. A node that fetches alone goes in order,
 *       which lets it hash the file while it arrives.
 * </ol>
 *
 * <p>Not thread-safe.
 */
final class ChunkChoice {
  /** The chunks that a site fetches from outside at once. More would delay each of them. */
  static final int SITE_CHUNKS = 6;

  private static final long SECOND = 1_000_000_000L;

  /** The time for which the site's nodes may delay the start by not answering. */
  private static final long SITE_ANSWER_NANOS = 5 * SECOND;

  /** The time for which only its owner fetches a chunk that another site offers. */
  private static final long OWNER_NANOS = SECOND;

  /** The least time for which other sites get to pass on the origin's last chunks. */
  private static final long RELAY_NANOS = 3 * SECOND;

  /** A second copy of a file up to this size costs less than waiting for other nodes. */
  private static final int SMALL_FILE_BYTES = 64 << 10;

  /** The waits for a small file are shorter by this factor. A model may have many such files. */
  private static final int SMALL_FILE_HASTE = 20;

  private static final int RARITY_SAMPLES = 64;

  private final NodeId self;
  private final String uplink;
  private final int chunks;
  private final int haste;
  private final Neighbourhood peers;
  private final long stallNanos;
  private final RandomGenerator random;
  private final long startedAt;
  private final BitSet offered = new BitSet();
  private final long[] offeredAt;
  private final BitSet owned = new BitSet();
  private List<NodeId> owners = List.of();
  private long sawUnexportedAt;

  ChunkChoice(
      SwarmPeer self,
      ChunkIndex index,
      Neighbourhood peers,
      long stallNanos,
      RandomGenerator random,
      long nowNanos) {
    this.self = self.id();
    this.uplink = self.uplink();
    this.chunks = index.chunks().size();
    this.haste = haste(index);
    this.peers = peers;
    this.stallNanos = stallNanos;
    this.random = random;
    this.startedAt = nowNanos;
    this.sawUnexportedAt = nowNanos;
    this.offeredAt = new long[chunks];
    owned.set(0, chunks);
  }

  /** The factor by which the waits for other nodes are shorter for a file. */
  static int haste(ChunkIndex index) {
    return index.bytes() <= SMALL_FILE_BYTES ? SMALL_FILE_HASTE : 1;
  }

  /** Returns those of the wanted chunks that may be requested from a peer now. */
  BitSet allowed(long nowNanos, Neighbour peer, BitSet wanted) {
    BitSet allowed = (BitSet) peer.have.clone();
    allowed.and(wanted);
    if (peer.inSite || allowed.isEmpty()) {
      return allowed;
    }
    noteOffered(nowNanos, allowed);
    for (Neighbour other : peers.all()) {
      if (other.inSite
          && other.state == State.CONTACTED
          && nowNanos - startedAt < SITE_ANSWER_NANOS / haste) {
        return new BitSet();
      }
      if (other.isReliable() && (other.inSite || other.peer.price() < peer.peer.price())) {
        allowed.andNot(other.have);
        if (isAdvancing(nowNanos, other)) {
          allowed.andNot(other.fetching);
        }
      }
    }
    return peer.atOrigin ? sparingOrigin(nowNanos, peer, allowed) : allowed;
  }

  /** Returns the best of the allowed chunks; -1 if all should be left to their owners for now. */
  int choose(long nowNanos, Neighbour peer, BitSet allowed) {
    if (peer.inSite || allowed.isEmpty()) {
      return rarest(allowed);
    }
    assignOwners(nowNanos);
    BitSet choices = (BitSet) allowed.clone();
    choices.and(owned);
    if (choices.isEmpty()) {
      allowed.stream()
          .filter(i -> nowNanos - offeredAt[i] >= OWNER_NANOS / haste)
          .forEach(choices::set);
    }
    return rarest(choices);
  }

  /** True if this node should stop fetching a chunk from outside, since its site gets it anyway. */
  boolean isLeftToSite(long nowNanos, int chunk) {
    for (Neighbour other : peers.all()) {
      if (other.inSite && other.isReliable()) {
        boolean wins =
            other.fetching.get(chunk)
                && isAdvancing(nowNanos, other)
                && score(other.id(), chunk) > score(self, chunk);
        if (wins || other.have.get(chunk)) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Counts those of the missing chunks that other nodes of this site are fetching from outside. One
   * node counts for at most half of {@link #SITE_CHUNKS}, so its claims cannot stop the site.
   */
  int enteringChunks(long nowNanos, BitSet missing) {
    List<Neighbour> mates = advancingInSite(nowNanos);
    BitSet uncounted = (BitSet) missing.clone();
    mates.forEach(mate -> uncounted.andNot(mate.have));
    int entering = 0;
    for (Neighbour mate : mates) {
      int before = uncounted.cardinality();
      uncounted.andNot(mate.fetching);
      entering += Math.min(SITE_CHUNKS / 2, before - uncounted.cardinality());
    }
    return entering;
  }

  private List<Neighbour> advancingInSite(long nowNanos) {
    return peers.all().stream().filter(peer -> peer.inSite && isAdvancing(nowNanos, peer)).toList();
  }

  private boolean isAdvancing(long nowNanos, Neighbour peer) {
    return peer.state == State.FETCHING
        && peer.isReliable()
        && nowNanos - peer.advancedAt < stallNanos;
  }

  private void noteOffered(long nowNanos, BitSet available) {
    BitSet added = (BitSet) available.clone();
    added.andNot(offered);
    added.stream().forEach(chunk -> offeredAt[chunk] = nowNanos);
    offered.or(added);
  }

  private BitSet sparingOrigin(long nowNanos, Neighbour origin, BitSet allowed) {
    if (!peers.hasRelayingSite()) {
      sawUnexportedAt = nowNanos;
      return allowed;
    }
    BitSet unexported = (BitSet) allowed.clone();
    for (Neighbour other : peers.all()) {
      if (other.atOrigin) {
        unexported.andNot(other.exported);
      } else if (other.isReliable()) {
        unexported.andNot(other.have);
        unexported.andNot(other.fetching);
      }
    }
    if (!unexported.isEmpty()) {
      sawUnexportedAt = nowNanos;
      return unexported;
    }
    long twoChunks = origin.path.window.nanosFor(2L * Chunker.TARGET_BYTES);
    long wait = Math.min(stallNanos, Math.max(RELAY_NANOS, twoChunks));
    return nowNanos - sawUnexportedAt < wait / haste ? unexported : allowed;
  }

  private void assignOwners(long nowNanos) {
    List<NodeId> fetching = advancingInSite(nowNanos).stream().map(Neighbour::id).toList();
    if (fetching.equals(owners)) {
      return;
    }
    owners = fetching;
    owned.set(0, chunks);
    for (NodeId other : owners) {
      for (int chunk = owned.nextSetBit(0); chunk >= 0; chunk = owned.nextSetBit(chunk + 1)) {
        owned.set(chunk, score(self, chunk) >= score(other, chunk));
      }
    }
  }

  private int rarest(BitSet choices) {
    if (choices.isEmpty() || peers.all().stream().noneMatch(ChunkChoice::mayBeFetching)) {
      return choices.nextSetBit(0);
    }
    int best = -1;
    int fewest = Integer.MAX_VALUE;
    long longestLead = Long.MIN_VALUE;
    int chunk = random.nextInt(chunks);
    for (int left = Math.min(RARITY_SAMPLES, choices.cardinality()); left > 0; left--) {
      chunk = choices.nextSetBit(chunk + 1);
      chunk = chunk < 0 ? choices.nextSetBit(0) : chunk;
      int copies = 0;
      for (Neighbour other : peers.all()) {
        copies += other.serves() && (other.have.get(chunk) || other.fetching.get(chunk)) ? 1 : 0;
      }
      long lead = lead(chunk);
      if (copies < fewest || (copies == fewest && lead > longestLead)) {
        best = chunk;
        fewest = copies;
        longestLead = lead;
      }
    }
    return best;
  }

  /**
   * Returns by how much this site's weight for a chunk exceeds that of the other fetching sites.
   * Sites that go by it take the origin's chunks from opposite ends, and rarely the same at once.
   */
  private long lead(int chunk) {
    long rival = 0;
    for (Neighbour other : peers.all()) {
      if (!other.inSite && !other.atOrigin) {
        rival = Math.max(rival, score(other.peer.uplink().hashCode(), chunk) >>> 1);
      }
    }
    return rival == 0 ? 0 : (score(uplink.hashCode(), chunk) >>> 1) - rival;
  }

  private static boolean mayBeFetching(Neighbour peer) {
    return peer.state == State.FETCHING || (peer.state == State.CONTACTED && !peer.listed);
  }

  /** The weight of a node for a chunk: the finaliser of SplitMix64. */
  private static long score(NodeId node, int chunk) {
    return score(node.prefix(), chunk);
  }

  private static long score(long name, int chunk) {
    long mixed = name + chunk * 0x9e3779b97f4a7c15L;
    mixed = (mixed ^ (mixed >>> 30)) * 0xbf58476d1ce4e5b9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
    return mixed ^ (mixed >>> 31);
  }
}
