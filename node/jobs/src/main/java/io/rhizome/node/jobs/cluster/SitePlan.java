// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import io.rhizome.node.jobs.Site;
import io.rhizome.node.jobs.cluster.SitePeer.Group;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Decides a node's next action in its site's Ignite cluster. No operator is needed: the first node
 * founds the cluster, stable nodes enter the baseline, revoked and long-absent nodes leave it, and
 * two clusters that meet merge.
 *
 * <pre>
 * no cluster        a peer has one, this node is to lead, or time is up        START
 * oldest, no writes a peer outside has a newer baseline                        YIELD
 * segmented         the peers consider this node failed                        RESTART
 * two clusters      the other survives, and this one may have written          MERGE
 *                   the other survives, and this one cannot write              RESTART
 * inactive, oldest  the baseline is empty, or most of it is live               ACTIVATE
 * active, oldest    the live nodes differ from the baseline                    COUNT
 * </pre>
 *
 * <p>Ignite refuses a node whose baseline is newer than the cluster's, so a node with the newest
 * one leads. If no node has a store, the first by name does.
 *
 * <p>{@link Group#survivesMergeWith} picks the survivor. In a partitioned site of two, both nodes
 * continue with a baseline of one. Ignite refuses to join them later, which {@link StoreMember}
 * resolves. In larger sites the minority waits.
 *
 * <p>Time is passed in. Not thread-safe.
 */
final class SitePlan {
  private static final long SECOND = 1_000_000_000L;

  /** The time to wait for the peers' reports before starting without them. */
  static final long REPORT_WAIT_NANOS = 3 * SECOND;

  /** The time that a new node waits for a peer with a lower name to found the cluster. */
  static final long FOUNDER_NANOS = 15 * SECOND;

  /**
   * The time to wait for a live peer whose store is needed. Ignite starts in seconds, but takes
   * longer on a small or busy machine.
   */
  static final long SLOW_START_NANOS = 120 * SECOND;

  /** The time that two clusters see each other before one yields. */
  static final long MERGE_DELAY_NANOS = 5 * SECOND;

  /** The time that a node must be live to enter the baseline. */
  static final long STABLE_NANOS = 2 * SECOND;

  /** The time that a node of a restarted two-node site waits before it activates alone. */
  static final long ALONE_NANOS = 10 * SECOND;

  /**
   * Replaces {@link #ALONE_NANOS} while the other node is starting its store. It leaves half of a
   * caller's minute for this node's own start.
   */
  static final long STARTING_PEER_NANOS = 30 * SECOND;

  /** The kind of action. {@code COUNT} sets the baseline. */
  enum Kind {
    NOTHING,
    START,
    RESTART,
    YIELD,
    MERGE,
    ACTIVATE,
    COUNT
  }

  /**
   * An action for the driver.
   *
   * @param counted the new baseline; only for {@code COUNT}
   */
  record Action(Kind kind, SortedSet<String> counted) {
    static Action of(Kind kind) {
      return new Action(kind, Collections.emptySortedSet());
    }
  }

  private final String self;
  private final LongSupplier revision;
  private final Predicate<String> revoked;
  private final long goneNanos;
  private final long beganNanos;
  private final Map<String, Long> here = new TreeMap<>();
  private final Map<String, Long> absentSince = new TreeMap<>();

  /** True if this node started although a peer was to lead. */
  private boolean waitedInVain;

  private long twoSinceNanos = Long.MAX_VALUE;
  private long stoppedSinceNanos = Long.MAX_VALUE;

  /**
   * Creates the plan of a node outside any cluster.
   *
   * @param revision see {@link StoreFiles#revision}
   * @param goneNanos how long a node must be absent to leave the baseline
   */
  SitePlan(
      String self,
      LongSupplier revision,
      Predicate<String> revoked,
      long goneNanos,
      long nowNanos) {
    this.self = self;
    this.revision = revision;
    this.revoked = revoked;
    this.goneNanos = goneNanos;
    this.beganNanos = nowNanos;
  }

  /** Takes over the times since which nodes have been absent while the store was closed. */
  void setAbsences(Map<String, Long> sinceNanos) {
    absentSince.putAll(sinceNanos);
  }

  /** Returns the next action, given the peers and this node's cluster, if any. */
  Action next(long nowNanos, Collection<SitePeer> neighbours, Optional<ClusterStatus> status) {
    if (status.isEmpty()) {
      return Action.of(mayStart(nowNanos, neighbours) ? Kind.START : Kind.NOTHING);
    }
    ClusterStatus own = status.get();
    if (own.segmented()) {
      return Action.of(Kind.RESTART);
    }
    if (givesWay(nowNanos, neighbours, own)) {
      return Action.of(own.group().writes() ? Kind.MERGE : Kind.RESTART);
    }
    if (!own.lead().equals(self)) {
      return Action.of(Kind.NOTHING);
    }
    if (!own.group().writes()
        && !waitedInVain
        && neighbours.stream()
            .anyMatch(peer -> isNewer(peer) && !own.present().contains(peer.name()))) {
      return Action.of(Kind.YIELD);
    }
    return own.active()
        ? planBaseline(nowNanos, own)
        : activation(nowNanos, neighbours, own.without(revoked));
  }

  private boolean mayStart(long now, Collection<SitePeer> neighbours) {
    long waited = now - beganNanos;
    boolean allReported = neighbours.stream().allMatch(neighbour -> neighbour.said().isPresent());
    if (!allReported && waited < REPORT_WAIT_NANOS) {
      return false;
    }
    if (awaitsNewestStore(neighbours)) {
      waitedInVain = waited >= SLOW_START_NANOS;
      return waitedInVain;
    }
    if (revision.getAsLong() > 0 || waited >= FOUNDER_NANOS) {
      return true;
    }
    boolean first = true;
    for (SitePeer neighbour : neighbours) {
      if (neighbour.said().isPresent()) {
        if (neighbour.said().get().group().isPresent()) {
          return true;
        }
        boolean before = neighbour.name().compareTo(self) < 0;
        first &= !(before && neighbour.said().get().phase() != StorePhase.CLOSED);
      }
    }
    return first;
  }

  /** Returns whether a newer store has yet to start, or an older one has yet to yield. */
  private boolean awaitsNewestStore(Collection<SitePeer> neighbours) {
    boolean awaits = false;
    for (SitePeer peer : neighbours) {
      Optional<Group> group = peer.said().flatMap(SitePeer.Part::group);
      if (group.isPresent() && (group.get().writes() || isNewer(peer))) {
        return false;
      }
      awaits |=
          isNewer(peer)
              || (isOlder(peer) && group.filter(its -> its.lead().equals(peer.name())).isPresent());
    }
    return awaits;
  }

  private boolean isNewer(SitePeer peer) {
    return peer.said().filter(part -> part.revision() > revision.getAsLong()).isPresent();
  }

  private boolean isOlder(SitePeer peer) {
    return peer.said()
        .filter(part -> part.revision() > 0 && part.revision() < revision.getAsLong())
        .isPresent();
  }

  private boolean givesWay(long now, Collection<SitePeer> neighbours, ClusterStatus own) {
    boolean two = false;
    boolean givesWay = false;
    for (SitePeer neighbour : neighbours) {
      Optional<Group> group = neighbour.said().flatMap(SitePeer.Part::group);
      if (group.isPresent()
          && !own.present().contains(neighbour.name())
          && !group.get().lead().equals(own.lead())) {
        two = true;
        givesWay |= group.get().survivesMergeWith(own.group());
      }
    }
    if (!two) {
      twoSinceNanos = Long.MAX_VALUE;
      return false;
    }
    twoSinceNanos = Math.min(twoSinceNanos, now);
    return givesWay && now - twoSinceNanos >= MERGE_DELAY_NANOS;
  }

  private Action activation(long now, Collection<SitePeer> neighbours, ClusterStatus own) {
    if (own.counted().isEmpty()) {
      return Action.of(Kind.ACTIVATE);
    }
    stoppedSinceNanos = Math.min(stoppedSinceNanos, now);
    if (own.here() >= Site.majority(own.counted().size())) {
      boolean waits = awaitsReplicas(neighbours, own) && now - stoppedSinceNanos < SLOW_START_NANOS;
      return Action.of(waits ? Kind.NOTHING : Kind.ACTIVATE);
    }
    long waitNanos = awaitsStartingPeer(neighbours, own) ? STARTING_PEER_NANOS : ALONE_NANOS;
    boolean alone =
        own.here() >= Site.quorum(own.counted().size()) && now - stoppedSinceNanos >= waitNanos;
    return Action.of(alone ? Kind.ACTIVATE : Kind.NOTHING);
  }

  /** Returns whether a node of the baseline wants the store, but has no cluster yet. */
  private static boolean awaitsStartingPeer(Collection<SitePeer> neighbours, ClusterStatus own) {
    return neighbours.stream()
        .filter(peer -> own.counted().contains(peer.name()))
        .flatMap(peer -> peer.said().stream())
        .anyMatch(part -> part.phase() == StorePhase.OPEN && part.group().isEmpty());
  }

  /**
   * In a site of seven, a majority may lack all replicas of an entry, whose items would run again.
   */
  private static boolean awaitsReplicas(Collection<SitePeer> neighbours, ClusterStatus own) {
    return own.counted().size() - own.here() >= Cluster.REPLICAS
        && neighbours.stream()
            .map(SitePeer::name)
            .anyMatch(name -> own.counted().contains(name) && !own.present().contains(name));
  }

  private Action planBaseline(long now, ClusterStatus status) {
    ClusterStatus own = status.without(revoked);
    here.keySet().retainAll(own.present());
    own.present().forEach(name -> here.putIfAbsent(name, now));
    absentSince.keySet().removeAll(own.present());
    absentSince.keySet().retainAll(own.counted());
    SortedSet<String> counted = new TreeSet<>(own.counted());
    for (String name : own.counted()) {
      if (!own.present().contains(name)) {
        long since = now - absentSince.computeIfAbsent(name, n -> now);
        if (own.counted().size() == 2 || since >= goneNanos) {
          counted.remove(name);
        }
      }
    }
    here.forEach((name, since) -> {
      if (now - since >= STABLE_NANOS) {
        counted.add(name);
      }
    });
    boolean may = own.counted().isEmpty() || own.here() >= Site.quorum(own.counted().size());
    return may && !counted.equals(status.counted()) && !counted.isEmpty()
        ? new Action(Kind.COUNT, counted)
        : Action.of(Kind.NOTHING);
  }
}
