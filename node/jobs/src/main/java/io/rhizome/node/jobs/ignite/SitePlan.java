// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.ignite;

import io.rhizome.node.jobs.Site;
import io.rhizome.node.jobs.ignite.SitePeer.Group;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Decides a node's next action in its site's Ignite cluster. No operator is needed: the first node
 * founds the cluster, stable nodes enter the baseline, long-absent nodes leave it, and two clusters
 * that meet merge.
 *
 * <pre>
 * no cluster        a peer has one, this node is first by name, or time is up  START
 * segmented         the peers consider this node failed                        RESTART
 * two clusters      the other survives, and this one may have written          MERGE
 *                   the other survives, and this one cannot write              RESTART
 * inactive, oldest  the baseline is empty, or most of it is live               ACTIVATE
 * active, oldest    the live nodes differ from the baseline                    COUNT
 * </pre>
 *
 * <p>{@link Group#survivesMergeWith} picks the survivor. In a partitioned site of two, both nodes
 * continue with a baseline of one. Ignite refuses to join them later, which {@link IgniteSite}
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

  /** The time that two clusters see each other before one yields. */
  static final long MERGE_DELAY_NANOS = 5 * SECOND;

  /** The time that a node must be live to enter the baseline. */
  static final long STABLE_NANOS = 2 * SECOND;

  /** The time that a node of a restarted two-node site waits before it activates alone. */
  static final long ALONE_NANOS = 10 * SECOND;

  /** The kind of action. {@code COUNT} sets the baseline. */
  enum Kind {
    NOTHING,
    START,
    RESTART,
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

  /**
   * The state of this node's cluster.
   *
   * @param active whether caches may be used
   * @param segmented whether the peers consider this node failed
   * @param lead the oldest node's name
   * @param present the live nodes
   * @param counted the baseline; empty before the first activation
   */
  record ClusterStatus(
      boolean active,
      boolean segmented,
      String lead,
      SortedSet<String> present,
      SortedSet<String> counted) {
    /** Returns the summary that is reported to peers. */
    Group group() {
      return new Group(lead, present.size(), active && here() >= Majority.wanted(counted.size()));
    }

    int here() {
      return (int) present.stream().filter(name -> counted.contains(name)).count();
    }
  }

  private final String self;
  private final boolean founded;
  private final long goneNanos;
  private final long beganNanos;
  private final Map<String, Long> here = new TreeMap<>();
  private final Map<String, Long> absentSince = new TreeMap<>();
  private long twoSinceNanos = Long.MAX_VALUE;
  private long stoppedSinceNanos = Long.MAX_VALUE;

  /**
   * Creates the plan of a node outside any cluster.
   *
   * @param founded whether the node has a store from an earlier run
   * @param goneNanos how long a node must be absent to leave the baseline
   */
  SitePlan(String self, boolean founded, long goneNanos, long nowNanos) {
    this.self = self;
    this.founded = founded;
    this.goneNanos = goneNanos;
    this.beganNanos = nowNanos;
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
    return own.active() ? planBaseline(nowNanos, own) : activation(nowNanos, own);
  }

  private boolean mayStart(long now, Collection<SitePeer> neighbours) {
    long waited = now - beganNanos;
    boolean allReported = neighbours.stream().allMatch(neighbour -> neighbour.said().isPresent());
    if (!allReported && waited < REPORT_WAIT_NANOS) {
      return false;
    }
    if (founded || waited >= FOUNDER_NANOS) {
      return true;
    }
    boolean first = true;
    for (SitePeer neighbour : neighbours) {
      if (neighbour.said().isPresent()) {
        if (neighbour.said().get().group().isPresent()) {
          return true;
        }
        boolean before = neighbour.name().compareTo(self) < 0;
        first &= !(before && neighbour.said().get().used());
      }
    }
    return first;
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

  private Action activation(long now, ClusterStatus own) {
    if (own.counted().isEmpty()) {
      return Action.of(Kind.ACTIVATE);
    }
    if (own.here() >= Site.majority(own.counted().size())) {
      return Action.of(Kind.ACTIVATE);
    }
    stoppedSinceNanos = Math.min(stoppedSinceNanos, now);
    boolean alone =
        own.here() >= Majority.wanted(own.counted().size())
            && now - stoppedSinceNanos >= ALONE_NANOS;
    return Action.of(alone ? Kind.ACTIVATE : Kind.NOTHING);
  }

  private Action planBaseline(long now, ClusterStatus own) {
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
    here.forEach(
        (name, since) -> {
          if (now - since >= STABLE_NANOS) {
            counted.add(name);
          }
        });
    boolean may = own.here() >= Majority.wanted(own.counted().size());
    return may && !counted.equals(own.counted()) && !counted.isEmpty()
        ? new Action(Kind.COUNT, counted)
        : Action.of(Kind.NOTHING);
  }
}
