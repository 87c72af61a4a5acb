// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.paths;

import io.rhizome.gossip.Backoff;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.swim.paths.LinkGraph.Penalty;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the whole path for the calls of one node. A state machine without clock or IO.
 * Thread-safe; it takes no lock for a peer whose best path is the direct link.
 *
 * <ul>
 *   <li>The permitted path with the fewest metered links wins, and among those the fastest. A
 *       closed link is the last resort.
 *   <li>A path that {@link RelayPathTiming} finds slow counts with its measured delay.
 *   <li>A path stays in use until another saves an eighth of its delay, and 2 ms more.
 *   <li>A working direct link is left only for a path without a metered link that saves a third of
 *       the delay, and 25 ms more. Calls return to it once that path saves less than an eighth.
 *   <li>After a failure, calls to that peer avoid the path's links and relays, for a time that
 *       doubles with each failure. Answers of other peers do not excuse a relay.
 * </ul>
 */
public final class RelayPathSelector {
  private static final long MARGIN_NANOS = 2_000_000;
  private static final long CLEAR_GAIN_NANOS = 25_000_000;
  private static final Backoff AVOID_NANOS = new Backoff(15_000_000_000L, 600_000_000_000L);

  /** Calls with different residency rules may each need their own path to one peer. */
  private static final int MAX_IN_USE = 4;

  /**
   * Bounds the failed and the timed paths to one peer, and below, the failures that count for each.
   */
  private static final int MAX_FAILURES = 16;

  private static final int MAX_COUNT = 6;

  /** Failures of one path within this time have the same cause. */
  private static final long TOGETHER_NANOS = 500_000_000;

  private final Map<NodeId, History> peers = new TreeMap<>();
  private volatile @Nullable Snapshot latest;
  private volatile BiPredicate<Member, Member> closedLinks = (one, other) -> false;

  /** The graph of one version of the view, with the labels from which it was read. */
  private record Snapshot(
      long version,
      Map<NodeId, String> labels,
      BiPredicate<Member, Member> closedLinks,
      LinkGraph graph,
      LinkGraph.Tree tree) {}

  /** The failures of one path. It is avoided for {@code lengthNanos} after the latest. */
  private record Failure(long atNanos, long lengthNanos, int count) {}

  /** The paths to one peer that were chosen, and those that have failed, the oldest first. */
  private static final class History {
    final List<RelayPath> inUse = new ArrayList<>();
    final Map<RelayPath, Failure> failures = new LinkedHashMap<>();
    final Map<RelayPath, RelayPathTiming> timings = new LinkedHashMap<>();

    /** The path for which calls have left a working direct link. */
    @Nullable RelayPath shortcut;

    /** Each failure of a path counts, so that another gets its turn if all have failed. */
    List<Penalty> penalties(long nowNanos) {
      List<Penalty> penalties = new ArrayList<>();
      failures.forEach((relayPath, failure) -> {
        if (nowNanos - failure.atNanos() < failure.lengthNanos()) {
          penalties.add(new Penalty(relayPath, failure.count() * LinkGraph.FAILED_NANOS));
        }
      });
      timings.forEach((relayPath, timing) -> {
        if (timing.excessNanos(nowNanos) > 0) {
          penalties.add(Penalty.spread(relayPath, timing.excessNanos(nowNanos)));
        }
      });
      return penalties;
    }
  }

  /** Names the links that policy closes, as for a spent cap. The test must be immutable. */
  public void setClosedLinks(BiPredicate<Member, Member> links) {
    if (!links.equals(closedLinks)) {
      closedLinks = links;
    }
  }

  /** Returns the graph of this view, or of a newer one that was seen before. */
  public LinkGraph graph(MembershipView view) {
    return snapshot(view).graph();
  }

  /**
   * True if a member is reached only through relays, and each path has a metered or closed link.
   */
  public boolean isBehindMeteredLink(MembershipView view, Member peer) {
    return peer.reachability() instanceof Reachability.Via
        && snapshot(view).tree().isMetered(peer.id());
  }

  private Snapshot snapshot(MembershipView view) {
    Snapshot known = latest;
    BiPredicate<Member, Member> closed = closedLinks;
    if (known != null && !known.closedLinks().equals(closed)) {
      known = null;
    }
    if (known != null && known.version() >= view.version()) {
      return known;
    }
    Map<NodeId, String> labels = new LinkedHashMap<>();
    for (Member member : view.members().values()) {
      String label = LinkGraph.labelOf(member);
      if (label != null) {
        labels.put(member.id(), label);
      }
    }
    if (known != null && known.labels().equals(labels)) {
      known = new Snapshot(view.version(), labels, closed, known.graph(), known.tree());
    } else {
      LinkGraph graph = LinkGraph.of(view, closed);
      known =
          new Snapshot(
              view.version(),
              labels,
              closed,
              graph,
              graph.treeFrom(view.self(), RelayPath.MAX_LINKS));
      synchronized (this) {
        peers.keySet().retainAll(labels.keySet());
      }
    }
    latest = known;
    return known;
  }

  /**
   * Returns the path through relays that a call should take. Returns null if the direct link is
   * best, or if the graph has no permitted path.
   */
  public @Nullable RelayPath choose(
      long nowNanos, MembershipView view, NodeId peer, Predicate<NodeId> mayRelay) {
    Snapshot known = snapshot(view);
    Member member = known.graph().isEmpty() ? null : view.members().get(peer);
    if (member == null) {
      return null;
    }
    if (!(member.reachability() instanceof Reachability.Direct)) {
      return around(nowNanos, view, peer, mayRelay);
    }
    if (known.graph().rulesOutLink(view.self(), peer)) {
      // The link has just returned, and its smoothed round trip still includes the outage.
      return null;
    }
    long listedNanos = known.graph().delayNanos(view.self(), peer);
    long directNanos = listedNanos < 0 ? member.rttNanos() : listedNanos;
    if (directNanos <= CLEAR_GAIN_NANOS || known.tree().delayNanos(peer) >= directNanos) {
      return null;
    }
    return fasterThan(directNanos, nowNanos, view, peer, mayRelay);
  }

  /** Returns the round trip below which a path replaces a working direct link. */
  public static long clearlyBelow(long directNanos) {
    return directNanos * 2 / 3 - CLEAR_GAIN_NANOS;
  }

  private synchronized @Nullable RelayPath fasterThan(
      long directNanos,
      long nowNanos,
      MembershipView view,
      NodeId peer,
      Predicate<NodeId> mayRelay) {
    RelayPath relayPath = around(nowNanos, view, peer, mayRelay);
    History history = peers.get(peer);
    if (relayPath == null || history == null) {
      return null;
    }
    List<Penalty> penalties = history.penalties(nowNanos);
    penalties.removeIf(penalty -> !penalty.relayPath().equals(relayPath));
    long limitNanos =
        relayPath.equals(history.shortcut) ? directNanos * 7 / 8 : clearlyBelow(directNanos);
    if (graph(view).costNanos(view.self(), relayPath, penalties) < limitNanos) {
      history.shortcut = relayPath;
      return relayPath;
    }
    if (relayPath.equals(history.shortcut)) {
      history.shortcut = null;
    }
    return null;
  }

  /**
   * Returns the best permitted path that has a relay, or null. If the graph has lost all paths to
   * the peer, it returns the last one, since a busy node may have missed a probe.
   */
  public synchronized @Nullable RelayPath around(
      long nowNanos, MembershipView view, NodeId peer, Predicate<NodeId> mayRelay) {
    Snapshot known = snapshot(view);
    if (!known.labels().containsKey(peer) || peer.equals(view.self())) {
      return null;
    }
    History history = peers.computeIfAbsent(peer, first -> new History());
    Predicate<RelayPath> permitted =
        relayPath ->
            relayPath.relays().stream()
                .allMatch(relay -> known.labels().containsKey(relay) && mayRelay.test(relay));
    RelayPath best = known.tree().relayPathTo(peer);
    if (best == null) {
      return history.inUse.stream().filter(permitted).reduce((older, newer) -> newer).orElse(null);
    }
    List<Penalty> penalties = history.penalties(nowNanos);
    if (best.isDirect() || !penalties.isEmpty() || !permitted.test(best)) {
      best = known.graph().bestAround(view.self(), peer, mayRelay, penalties);
    }
    if (best == null) {
      return null;
    }
    long bestNanos = known.graph().costNanos(view.self(), best, penalties);
    long limitNanos = bestNanos + (bestNanos % LinkGraph.METERED_NANOS) / 7 + MARGIN_NANOS;
    for (int i = history.inUse.size() - 1; i >= 0; i--) {
      RelayPath relayPath = history.inUse.get(i);
      if (permitted.test(relayPath)
          && known.graph().costNanos(view.self(), relayPath, penalties) <= limitNanos) {
        return relayPath;
      }
    }
    if (history.inUse.size() == MAX_IN_USE) {
      history.inUse.remove(0);
    }
    history.inUse.add(best);
    return best;
  }

  /** Records that a path was refused or fell silent. Calls that fail together count once. */
  public synchronized void onFailed(long nowNanos, RelayPath relayPath) {
    History history = peers.get(relayPath.peer());
    if (history == null || relayPath.isDirect()) {
      return;
    }
    Failure before = history.failures.get(relayPath);
    if (before != null && nowNanos - before.atNanos() < TOGETHER_NANOS) {
      return;
    }
    int count = before == null ? 1 : before.count() + 1;
    if (count > MAX_COUNT) {
      // The others have not been tried for long, and may work again.
      history.failures.clear();
      count = 1;
    }
    long lengthNanos = AVOID_NANOS.next(before == null ? 0 : before.lengthNanos());
    history.failures.put(relayPath, new Failure(nowNanos, lengthNanos, count));
    if (history.failures.size() > MAX_FAILURES) {
      history.failures.remove(history.failures.keySet().iterator().next());
    }
  }

  /** Records that the peer has answered on a path. */
  public synchronized void onWorked(RelayPath relayPath) {
    History history = peers.get(relayPath.peer());
    if (history != null) {
      history.failures.remove(relayPath);
    }
  }

  /** Returns true if the caller should now measure a round trip on a path that carries requests. */
  public synchronized boolean startTiming(long nowNanos, RelayPath relayPath, boolean metered) {
    History history = peers.get(relayPath.peer());
    if (history == null || !history.inUse.contains(relayPath)) {
      return false;
    }
    RelayPathTiming timing =
        history.timings.computeIfAbsent(relayPath, first -> new RelayPathTiming(nowNanos));
    if (history.timings.size() > MAX_FAILURES) {
      history.timings.remove(history.timings.keySet().iterator().next());
    }
    return timing.startIfDue(nowNanos, metered);
  }

  /** Records the round trip that {@link #startTiming} asked for. */
  public synchronized void onTimed(
      long nowNanos, MembershipView view, RelayPath relayPath, long rttNanos) {
    long costNanos = graph(view).costNanos(view.self(), relayPath, List.of());
    History history = peers.get(relayPath.peer());
    RelayPathTiming timing = history == null ? null : history.timings.get(relayPath);
    if (timing != null && costNanos != LinkGraph.NO_PATH) {
      timing.onRoundTrip(nowNanos, rttNanos, costNanos % LinkGraph.METERED_NANOS);
    }
  }
}
