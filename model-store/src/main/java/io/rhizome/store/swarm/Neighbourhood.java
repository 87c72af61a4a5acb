// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

import io.rhizome.gossip.Backoff;
import io.rhizome.gossip.NodeId;
import io.rhizome.store.swarm.Neighbour.State;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The peers of one download: whom it talks to, and when.
 *
 * <p>It talks to the nodes of its site. Unless one of them has the whole file, it also talks to the
 * cheapest few holders elsewhere, to a few of the fetching nodes that peers introduce, and to those
 * that call it. If the way to a peer passes a relay that has or fetches the file, that relay takes
 * the peer's place, so a file crosses each link of a line once. Not thread-safe.
 */
final class Neighbourhood {
  private static final int MAX_IN_SITE = 32;
  private static final int MAX_OUTSIDE = 64;
  private static final int HOLDERS = 4;
  private static final int FETCHERS = 4;

  private static final long MILLISECOND = 1_000_000L;
  private static final long IN_SITE_HEARTBEAT_NANOS = 1_000 * MILLISECOND;
  private static final long HEARTBEAT_NANOS = 5_000 * MILLISECOND;
  private static final long BUSY_NANOS = 10_000 * MILLISECOND;

  /**
   * A relay may start its download a little later than this node. The wait for it grows with the
   * file, up to a limit.
   */
  private static final long RELAY_WAIT_PER_CHUNK_NANOS = 200 * MILLISECOND;

  private static final long MAX_RELAY_WAIT_NANOS = 3_000 * MILLISECOND;

  /** The longest back-off, as a multiple of the first. */
  private static final int MAX_REST_FACTOR = 64;

  /** A path carries at least so many bytes of chunks for each exchange of holdings. */
  private static final int BYTES_PER_TELL = 32 << 10;

  private final String site;
  private final int chunks;
  private final DownloadConfig config;
  private final Map<NodeId, Neighbour> peers = new LinkedHashMap<>();
  private final Map<String, SwarmPath> paths = new TreeMap<>();
  private final SortedSet<NodeId> banned = new TreeSet<>();

  /** The uplinks of the holders with which the download began. */
  private final SortedSet<String> origins = new TreeSet<>();

  private int outside;

  Neighbourhood(String site, int chunks, DownloadConfig config) {
    this.site = site;
    this.chunks = chunks;
    this.config = config;
  }

  Collection<Neighbour> all() {
    return peers.values();
  }

  @Nullable Neighbour get(NodeId id) {
    return peers.get(id);
  }

  /** True if a third site takes part, which can pass on the chunks that it gets. */
  boolean hasRelayingSite() {
    return all().stream().anyMatch(peer -> !peer.inSite && peer.isEngaged() && !peer.atOrigin);
  }

  /** Takes the holders and the site's nodes from the membership. Returns those that are gone. */
  List<Neighbour> list(long nowNanos, Collection<SwarmPeer> members) {
    boolean first = origins.isEmpty();
    SortedSet<NodeId> ids = new TreeSet<>();
    List<SwarmPeer> holdersFirst = new ArrayList<>(members);
    holdersFirst.sort(
        Comparator.comparing((SwarmPeer peer) -> !peer.holder())
            .thenComparingDouble(SwarmPeer::price));
    for (SwarmPeer member : holdersFirst) {
      ids.add(member.id());
      if (first && member.holder()) {
        origins.add(member.uplink());
      }
      Neighbour peer = add(nowNanos, member);
      if (peer != null) {
        if (member.holder() && !peer.peer.holder() && peer.state == State.IDLE) {
          peer.state = State.KNOWN;
        }
        peer.peer = member;
        peer.listed = true;
      }
    }
    SortedSet<NodeId> relays = new TreeSet<>();
    members.stream()
        .filter(SwarmPeer::holder)
        .limit(HOLDERS)
        .forEach(holder -> relays.addAll(holder.relays()));
    all().forEach(peer -> peer.onWay = relays.contains(peer.id()));
    return all().stream().filter(peer -> peer.listed && !ids.contains(peer.id())).toList();
  }

  /** Marks the peers whose place a relay takes now. */
  void replaceByRelays(long nowNanos) {
    for (Neighbour peer : all()) {
      peer.replaced = false;
      for (NodeId id : peer.peer.relays()) {
        Neighbour relay = peers.get(id);
        peer.replaced |= relay != null && !relay.hasFailed() && willSupply(nowNanos, relay);
      }
    }
  }

  private boolean willSupply(long nowNanos, Neighbour relay) {
    long waitedNanos = nowNanos - relay.advancedAt;
    return switch (relay.state) {
      case COMPLETE -> true;
      case FETCHING -> waitedNanos < config.stallNanos();
      case CONTACTED, IDLE ->
          waitedNanos < Math.min(MAX_RELAY_WAIT_NANOS, chunks * RELAY_WAIT_PER_CHUNK_NANOS);
      case KNOWN, BUSY, LOST -> false;
    };
  }

  void remove(Neighbour peer) {
    peers.remove(peer.id());
    outside -= peer.inSite ? 0 : 1;
    peer.path.peers.remove(peer);
    if (peer.path.peers.isEmpty()) {
      paths.values().remove(peer.path);
    }
  }

  void ban(NodeId id) {
    banned.add(id);
  }

  /** Returns the entry of a peer; null if it is banned, or if there is no room for it. */
  private @Nullable Neighbour add(long nowNanos, SwarmPeer peer) {
    Neighbour known = peers.get(peer.id());
    if (known != null || banned.contains(peer.id())) {
      return known;
    }
    boolean inSite = peer.isIn(site);
    if (inSite ? peers.size() - outside >= MAX_IN_SITE : outside >= MAX_OUTSIDE) {
      return null;
    }
    SwarmPath path =
        paths.computeIfAbsent(
            inSite ? peer.id().toString() : peer.uplink(),
            name -> new SwarmPath(new DelayWindow(config.maxBytesInFlight(), nowNanos)));
    Neighbour added =
        new Neighbour(peer, inSite, !inSite && origins.contains(peer.uplink()), path, nowNanos);
    path.peers.add(added);
    peers.put(peer.id(), added);
    outside += inSite ? 0 : 1;
    return added;
  }

  /** Adds a peer that takes part in the swarm, if need be in place of one that does not. */
  private @Nullable Neighbour addActive(long nowNanos, SwarmPeer peer) {
    Neighbour added = add(nowNanos, peer);
    if (added != null || banned.contains(peer.id())) {
      return added;
    }
    all().stream()
        .filter(other -> other.inSite == peer.isIn(site) && !other.peer.holder())
        .filter(other -> other.state != State.CONTACTED && other.state != State.FETCHING)
        .filter(other -> other.state == State.LOST || other.have.isEmpty())
        .filter(other -> !other.owesRanges())
        .findFirst()
        .ifPresent(this::remove);
    return add(nowNanos, peer);
  }

  /** Handles the holdings that a fetching peer sent on its own. */
  void onHoldings(long nowNanos, SwarmPeer sender, Holdings holdings) {
    Neighbour peer = addActive(nowNanos, sender);
    if (peer != null) {
      setFetching(nowNanos, peer, holdings);
    }
  }

  void onOffer(long nowNanos, Neighbour peer, Offer offer) {
    peer.unansweredTells = 0;
    peer.exported = offer.exported();
    if (offer.kind() == Offer.Kind.FETCHING) {
      setFetching(nowNanos, peer, offer.holdings());
    } else if (offer.kind() == Offer.Kind.COMPLETE) {
      peer.state = State.COMPLETE;
      peer.have.set(0, chunks);
      peer.fetching = new BitSet();
    } else if (offer.kind() == Offer.Kind.BUSY) {
      peer.state = State.BUSY;
    } else if (peer.state != State.FETCHING || peer.advancedAt - peer.toldAt < 0) {
      // Otherwise the peer began to fetch after it had answered, and its own call came first.
      peer.state = State.IDLE;
      peer.have = offer.holdings().have().get(0, chunks);
      peer.fetching = new BitSet();
    }
    for (SwarmPeer other : offer.others()) {
      // The last places are kept for peers that call.
      if (other.isIn(site) || outside < MAX_OUTSIDE / 2) {
        addActive(nowNanos, other);
      }
    }
  }

  private void setFetching(long nowNanos, Neighbour peer, Holdings holdings) {
    if (peer.state != State.FETCHING || holdings.progress() != peer.progress) {
      peer.advancedAt = nowNanos;
    }
    peer.progress = holdings.progress();
    // A call and an answer may overtake each other, so chunks are only added.
    peer.have.or(holdings.have().get(0, chunks));
    peer.fetching = holdings.fetching();
    peer.state = peer.have.cardinality() == chunks ? State.COMPLETE : State.FETCHING;
  }

  void onNoOffer(Neighbour peer) {
    peer.state = State.LOST;
    peer.unansweredTells++;
  }

  /**
   * Chooses further peers to talk to, if there are too few.
   *
   * @param starving true if the present ones have given nothing for long
   * @param siteIsSlow true if no chunk has arrived for long, so a holder in the site is not enough
   */
  void engage(boolean starving, boolean siteIsSlow) {
    boolean siteSuffices = false;
    double priceLimit = Double.POSITIVE_INFINITY;
    int holders = 0;
    int fetchers = 0;
    List<Neighbour> candidates = new ArrayList<>();
    for (Neighbour peer : all()) {
      if ((peer.inSite || peer.onWay) && peer.state == State.KNOWN) {
        peer.state = State.CONTACTED;
      }
      boolean source = peer.isEngaged() && (peer.peer.holder() || peer.state == State.COMPLETE);
      if (peer.inSite) {
        siteSuffices |= source && !siteIsSlow;
      } else if (peer.state == State.KNOWN) {
        candidates.add(peer);
      } else if (source) {
        holders++;
        priceLimit = Math.min(priceLimit, peer.peer.price());
      } else if (peer.isEngaged()) {
        fetchers++;
      }
    }
    candidates.sort(Comparator.comparingDouble(peer -> peer.peer.price()));
    for (Neighbour peer : candidates) {
      boolean wanted =
          !siteSuffices
              && peer.peer.price() <= priceLimit
              && (peer.peer.holder() ? holders++ < HOLDERS : fetchers++ < FETCHERS);
      if (wanted || starving) {
        peer.state = State.CONTACTED;
        priceLimit = peer.peer.holder() ? Math.min(priceLimit, peer.peer.price()) : priceLimit;
      }
    }
  }

  /**
   * Returns the time after the last holdings at which a peer gets the next; {@link Long#MAX_VALUE}
   * for never.
   *
   * @param change counts the changes of this node's holdings
   */
  long tellIntervalNanos(Neighbour peer, long change) {
    if (peer.replaced && peer.peer.holder()) {
      // This node must not take the place at the holder that its relay needs.
      return Long.MAX_VALUE;
    }
    long heartbeat = peer.inSite ? IN_SITE_HEARTBEAT_NANOS : HEARTBEAT_NANOS;
    return switch (peer.state) {
      case KNOWN -> Long.MAX_VALUE;
      // A relay that starts its download does not know of this node, so it is asked again, ever
      // more rarely.
      case IDLE ->
          peer.onWay
              ? Math.max(RELAY_WAIT_PER_CHUNK_NANOS, (peer.toldAt - peer.advancedAt) / 4)
              : Long.MAX_VALUE;
      case CONTACTED -> 0;
      case BUSY -> BUSY_NANOS;
      case LOST -> restNanos(peer.unansweredTells);
      case FETCHING -> peer.toldChange == change ? heartbeat : pauseNanos(peer);
      case COMPLETE ->
          peer.atOrigin && peer.openAsks > 0 && hasRelayingSite()
              ? pauseNanos(peer)
              : HEARTBEAT_NANOS;
    };
  }

  /** The back-off after so many failures in a row. */
  long restNanos(int failures) {
    return new Backoff(config.restNanos(), MAX_REST_FACTOR * config.restNanos())
        .after(failures - 1);
  }

  /** The least time between two holdings. It grows with their size, and on a thin path. */
  private long pauseNanos(Neighbour peer) {
    if (peer.inSite) {
      return 5 * MILLISECOND + chunks * MILLISECOND / 100;
    }
    long bySize = 50 * MILLISECOND + chunks * MILLISECOND / 4;
    return Math.min(HEARTBEAT_NANOS, Math.max(bySize, peer.path.window.nanosFor(BYTES_PER_TELL)));
  }
}
