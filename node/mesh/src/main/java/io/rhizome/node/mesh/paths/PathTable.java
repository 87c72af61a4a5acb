// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.paths;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.swim.paths.LinkGraph;
import io.rhizome.gossip.swim.paths.RelayPath;
import io.rhizome.gossip.swim.paths.RelayPathSelector;
import io.rhizome.node.mesh.link.ClosedLinks;
import io.rhizome.node.mesh.link.LinkProfile;
import io.rhizome.node.mesh.link.PathWatch.Trust;
import io.rhizome.node.mesh.paths.PathReport.State;
import io.rhizome.node.mesh.paths.PeerState.SettledPaths;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The one owner of the paths to peers. Gossip, connections, calls and probes give it evidence. It
 * schedules all probes, and ranks the paths for routing, calls and problems. A state machine
 * without clock or IO. Thread-safe; the ranking takes no lock.
 *
 * <pre>
 * a path is  event                                               then it is
 * any        a probe passes                                      working
 * any        a call or a probe fails, or a ping is unanswered    failing
 * untried    a call is answered                                  working
 * failing    a call is answered on a connection newer than the
 *            fault, or the ping is answered late                 working, unless it stalls
 * working    another path falls silent, and its own evidence is
 *            old; or gossip needs a helper to reach the peer     untried
 * any        the peer restarts, or either node's addresses change  untried
 * </pre>
 *
 * <p>A peer has state only while it is in use, and has either a fault or several addresses. {@link
 * PeerState} holds it, {@link ProbePlanner} chooses the probes, and {@link PathReports} describes
 * the result.
 */
public final class PathTable {
  /** A peer counts as in use for this long after its last connection. */
  static final long IN_USE_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** A peer whose direct path has worked for this long is forgotten, with its pauses. */
  private static final long SETTLING_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final Function<NodeId, LinkProfile> links;
  private final Map<NodeId, PeerState> peers = new ConcurrentHashMap<>();

  private final RelayPathSelector relayPaths = new RelayPathSelector();
  private volatile ClosedLinks closedLinks = ClosedLinks.NONE;

  /** The id of this node; null until a path was chosen. */
  private volatile @Nullable NodeId self;

  /** The members that gossip reaches only through a helper, each with the time since when. */
  private final Map<NodeId, Long> helpedSinceNanos = new HashMap<>();

  private final Map<PathFault, Long> failures = new EnumMap<>(PathFault.class);

  /** A probe to start now. Its result goes to {@link #onProbed}. */
  public record Probe(PeerPath path, long startedNanos, boolean padded) {}

  /** The probes to start, and the time until the next tick; {@link Long#MAX_VALUE} for none. */
  public record Due(List<Probe> probes, long nextTickNanos) {}

  /** Creates a table without evidence. {@code links} describes the link to a peer. */
  public PathTable(Function<NodeId, LinkProfile> links) {
    this.links = links;
  }

  /** Returns a table that ranks by the membership alone. */
  public static PathTable withoutEvidence() {
    return new PathTable(peer -> LinkProfile.UNKNOWN);
  }

  /** The choice of paths over several links, with their graph. */
  public RelayPathSelector relayPaths() {
    return relayPaths;
  }

  /** Sets the links that a path passes only if no other is left. */
  public void setClosedLinks(ClosedLinks closed) {
    closedLinks = closed;
    relayPaths.setClosedLinks(closed);
  }

  public ClosedLinks closedLinks() {
    return closedLinks;
  }

  /**
   * Returns the path of a path that has answered a request, if its round trip is to be measured
   * now; otherwise null. The result goes to {@link RelayPathSelector#onTimed}.
   */
  public @Nullable RelayPath startTiming(long nowNanos, PeerPath path) {
    NodeId own = self;
    if (own == null || path.isDirect()) {
      return null;
    }
    RelayPath relayPath = new RelayPath(path.relays(own), path.peer());
    return relayPaths.startTiming(nowNanos, relayPath, isMetered(path.peer())) ? relayPath : null;
  }

  /** Returns the relays that an unrestricted call to a peer passes, in order. */
  public List<NodeId> relayPath(long nowNanos, MembershipView view, Member peer) {
    return toTry(nowNanos, view, peer).get(0).relays(view.self());
  }

  public PathRanking ranking(long nowNanos, MembershipView view, Member peer) {
    return ranking(nowNanos, view, peer, any -> true);
  }

  public PathRanking ranking(
      long nowNanos, MembershipView view, Member peer, Predicate<NodeId> mayRelay) {
    return new PathRanking(
        view,
        peer,
        findings(peer.id()),
        relay -> !relay.equals(view.self()) && isInDoubt(nowNanos, relay),
        relayPathsTo(nowNanos, view, peer, mayRelay));
  }

  private PathRanking.BestPaths relayPathsTo(
      long nowNanos, MembershipView view, Member peer, Predicate<NodeId> mayRelay) {
    LinkGraph graph = relayPaths.graph(view);
    if (graph.isEmpty() || hasUsualRelay(peer, mayRelay)) {
      return PathRanking.BestPaths.NONE;
    }
    self = view.self();
    PeerState state = peers.get(peer.id());
    boolean justBroken =
        peer.reachability() instanceof Reachability.Direct
            && state != null
            && state.hasOnlyFailedAddresses();
    RelayPath relayPath = chooseRelayPath(nowNanos, view, peer, mayRelay, justBroken);
    if (relayPath == null && peer.reachability() instanceof Reachability.Via) {
      // The call will be refused, with the rule that forbids this path.
      relayPath = chooseRelayPath(nowNanos, view, peer, any -> true, false);
    }
    if (relayPath == null) {
      return PathRanking.BestPaths.NONE;
    }
    PeerPath chosen = PeerPath.along(view, relayPath);
    Map<PeerPath, PathEvidence> findings = findings(peer.id());
    List<PeerPath> paths = new ArrayList<>(List.of(chosen));
    if (hasFailed(chosen)) {
      findings.keySet().stream()
          .filter(path -> !path.onward().isEmpty() && works(path))
          .forEach(paths::add);
    }
    // Calls to a peer that seems down try no new path.
    boolean untriedToSilent =
        peer.reachability() instanceof Reachability.None && !findings.containsKey(chosen);
    return new PathRanking.BestPaths(graph, paths, !justBroken && !untriedToSilent);
  }

  /**
   * This node doubts a link of its own before the lists do, and then prefers another first relay.
   */
  private @Nullable RelayPath chooseRelayPath(
      long nowNanos,
      MembershipView view,
      Member peer,
      Predicate<NodeId> mayRelay,
      boolean justBroken) {
    RelayPath relayPath =
        justBroken
            ? relayPaths.around(nowNanos, view, peer.id(), mayRelay)
            : relayPaths.choose(nowNanos, view, peer.id(), mayRelay);
    if (relayPath == null
        || !isInDoubt(nowNanos, relayPath.relays().get(0))
        || (!justBroken && peer.reachability() instanceof Reachability.Direct)) {
      return relayPath;
    }
    NodeId doubted = relayPath.relays().get(0);
    RelayPath other =
        relayPaths.around(nowNanos, view, peer.id(), mayRelay.and(relay -> !relay.equals(doubted)));
    return other == null ? relayPath : other;
  }

  /** Any node may dial the relay of a peer behind a NAT, also over a link that no list has. */
  private boolean hasUsualRelay(Member peer, Predicate<NodeId> mayRelay) {
    return peer.reachability() instanceof Reachability.Via via
        && peer.relaying().relays().contains(via.relay())
        && mayRelay.test(via.relay())
        && !hasFailed(PeerPath.through(peer.id(), via.relay()));
  }

  /** Tells the choice of paths the latest finding about a circuit. */
  private void reportToPaths(long nowNanos, PeerPath path) {
    NodeId own = self;
    if (own != null && !path.isDirect()) {
      RelayPath relayPath = new RelayPath(path.relays(own), path.peer());
      if (hasFailed(path)) {
        relayPaths.onFailed(nowNanos, relayPath);
      } else {
        relayPaths.onWorked(relayPath);
      }
    }
  }

  /**
   * Returns {@link PathRanking#toTry}, without ranking a healthy peer's addresses for each call.
   */
  public List<PeerPath> toTry(long nowNanos, MembershipView view, Member peer) {
    PeerState state = peers.get(peer.id());
    SettledPaths known = state == null ? null : state.settled;
    if (state != null
        && known != null
        && known.holdFor(peer, state.findings)
        && relayPaths.graph(view).isEmpty()) {
      return known.paths();
    }
    PathRanking ranking = ranking(nowNanos, view, peer);
    List<PeerPath> paths = ranking.toTry();
    if (state != null && ranking.isSettled()) {
      state.settled = new SettledPaths(peer, ranking.findings(), paths);
    }
    return paths;
  }

  private Map<PeerPath, PathEvidence> findings(NodeId peer) {
    PeerState state = peers.get(peer);
    return state == null ? Map.of() : state.findings;
  }

  /** True if a ping to a peer is unanswered, or its direct paths have failed. */
  public boolean isInDoubt(long nowNanos, NodeId peer) {
    PeerState state = peers.get(peer);
    return state != null && state.isInDoubt(nowNanos);
  }

  /** Returns the relays of which a call to a peer needs one; empty if a direct path may do. */
  public List<NodeId> relays(long nowNanos, MembershipView view, Member peer) {
    return relays(nowNanos, view, peer, any -> true);
  }

  /**
   * Returns the chosen path to a peer without a direct link, if it is permitted and works;
   * otherwise null. It would rank first, so a request that takes it needs no ranking.
   */
  public @Nullable PeerPath settledPath(
      long nowNanos, MembershipView view, Member peer, Predicate<NodeId> mayRelay) {
    PeerState state = PeerPaths.isBehindBrokenLink(peer) ? peers.get(peer.id()) : null;
    RelayPath relayPath =
        state != null && state.hasOnlyFailedAddresses()
            ? relayPaths.choose(nowNanos, view, peer.id(), mayRelay)
            : null;
    if (relayPath == null || isInDoubt(nowNanos, relayPath.relays().get(0))) {
      return null;
    }
    PeerPath path = PeerPath.along(view, relayPath);
    return works(path) ? path : null;
  }

  /** Returns one relay for each path of a restricted call: a forbidden one, if the path has any. */
  public List<NodeId> relays(
      long nowNanos, MembershipView view, Member peer, Predicate<NodeId> mayRelay) {
    PeerPath settled = settledPath(nowNanos, view, peer, mayRelay);
    if (settled != null) {
      return List.of(settled.firstHop());
    }
    if (toTry(nowNanos, view, peer).get(0).isDirect()) {
      return List.of();
    }
    PathRanking ranking = ranking(nowNanos, view, peer, mayRelay);
    List<PeerPath> paths = ranking.forCalls();
    return paths.get(0).isDirect()
            || paths.stream().anyMatch(path -> path.isDirect() && !ranking.fails(path))
        ? List.of()
        : paths.stream()
            .filter(path -> !path.isDirect())
            .map(path ->
                path.onward().stream()
                    .filter(mayRelay.negate())
                    .findFirst()
                    .orElse(path.firstHop()))
            .toList();
  }

  /**
   * Returns how routers see a peer. A circuit counts as direct, since a call takes it by itself. If
   * gossip's helper is no member any more and no other relay leads there, routers see that helper,
   * and so exclude the peer.
   */
  public Reachability reachability(long nowNanos, MembershipView view, Member peer) {
    boolean blocked = isBlocked(peer.id());
    if (!(peer.reachability() instanceof Reachability.Via via)) {
      return blocked ? Reachability.NONE : peer.reachability();
    }
    if (view.member(via.relay()).isPresent()) {
      return blocked ? Reachability.NONE : Reachability.DIRECT;
    }
    return blocked || ranking(nowNanos, view, peer).forCalls().stream().allMatch(PeerPath::isDirect)
        ? via
        : Reachability.DIRECT;
  }

  /**
   * True if probes have found the peer's host to ignore or stall calls, and no path works. Each of
   * its addresses must have failed a probe, since a machine often has one that never answers.
   */
  public boolean isBlocked(NodeId peer) {
    PeerState state = peers.get(peer);
    return state != null && state.isBlocked();
  }

  public boolean hasFailed(PeerPath path) {
    return findings(path.peer()).get(path) instanceof PathEvidence.Fails;
  }

  public boolean works(PeerPath path) {
    return findings(path.peer()).get(path) instanceof PathEvidence.Works;
  }

  /**
   * True if a call that waits on a stalled or unfinished connection should move to the best path
   * that it may use. Probes end at the first path that works, so a call that may not use that one
   * takes its own best unprobed. So does a call whose path has failed or has left the lists of
   * links.
   *
   * @param followsPath true if the first of the ranked paths comes from those lists
   */
  public boolean isBetter(
      long nowNanos,
      PeerPath allowed,
      PeerPath current,
      List<PeerPath> ranked,
      boolean followsPath) {
    boolean lost = followsPath && (hasFailed(current) || !ranked.contains(current));
    return works(allowed)
        || ((lost || works(ranked.get(0)))
            && !hasFailed(allowed)
            && !isInDoubt(nowNanos, allowed.firstHop()));
  }

  /** True if a path works, and has done so after a time. */
  public boolean hasWorkedSince(PeerPath path, long nanos) {
    return findings(path.peer()).get(path) instanceof PathEvidence.Works works
        && works.atNanos() - nanos > 0;
  }

  public Trust trust(PeerPath path) {
    Map<PeerPath, PathEvidence> findings = findings(path.peer());
    if (!(findings.get(path) instanceof PathEvidence.Fails fails)) {
      return Trust.TRUSTED;
    }
    return fails.failedProbes() > 0
            && findings.values().stream().anyMatch(PathEvidence.Works.class::isInstance)
        ? Trust.REPLACED
        : Trust.DOUBTED;
  }

  private PeerState state(long nowNanos, NodeId peer) {
    return peers.computeIfAbsent(peer, first -> new PeerState(nowNanos));
  }

  /**
   * Records that a connection was pinged. Retries and detours avoid its link until the answer is
   * due, unless a slowdown explains the silence.
   */
  public synchronized void onPinged(long nowNanos, PeerPath path, long answerNanos) {
    if (path.isDirect()) {
      PeerState state = state(nowNanos, path.peer());
      if (!state.slowdown.lasts(nowNanos)) {
        state.doubtedUntilNanos = nowNanos + answerNanos;
      }
    }
  }

  /** Records that a connection could not be made, broke, or fell silent. */
  public synchronized void onFailed(long nowNanos, PeerPath path, PathFault fault) {
    if (!hasFailed(path)) {
      failures.merge(fault, 1L, Long::sum);
    }
    state(nowNanos, path.peer()).onFailed(nowNanos, path, fault);
    reportToPaths(nowNanos, path);
  }

  /** Counts how often a path that calls used has begun to fail with a fault. */
  public synchronized long countFailures(PathFault fault) {
    return failures.getOrDefault(fault, 0L);
  }

  /** Records the late answer to a ping. */
  public synchronized void onPingAnswered(long nowNanos, PeerPath path, long sentNanos) {
    state(nowNanos, path.peer()).slowdown.onLateAnswer(nowNanos, sentNanos);
    if (findings(path.peer()).get(path) instanceof PathEvidence.Fails fails
        && fails.fault() == PathFault.SILENT) {
      state(nowNanos, path.peer())
          .put(path, new PathEvidence.Works(nowNanos, PathEvidence.Works.UNPROBED));
      reportToPaths(nowNanos, path);
    }
  }

  /** Records how long a call has waited for its answer. */
  public void onAnswerTime(long nowNanos, NodeId peer, long sentNanos) {
    PeerState state = peers.get(peer);
    if (state != null && state.slowdown.hasLateAnswers(nowNanos)) {
      state.slowdown.onCallAnswered(nowNanos, sentNanos, links.apply(peer));
    }
  }

  /**
   * Records the answer to a call. A firewall may spare an older connection, and small calls may
   * pass a path that stalls.
   *
   * @return true if the answer is news
   */
  public boolean onAnswered(long nowNanos, PeerPath path, long connectedNanos) {
    PeerState state = peers.get(path.peer());
    if (state == null) {
      return false;
    }
    PathEvidence before = state.findings.get(path);
    boolean news =
        before == null
            || (before instanceof PathEvidence.Fails fails
                && fails.fault() != PathFault.STALLED
                && connectedNanos - fails.sinceNanos() > 0);
    if (news) {
      synchronized (this) {
        state.put(path, new PathEvidence.Works(nowNanos, PathEvidence.Works.UNPROBED));
        reportToPaths(nowNanos, path);
      }
    }
    return news;
  }

  /**
   * Records the end of a probe.
   *
   * @param fault null if it has passed
   * @param rttNanos the round trip of its first packet; 0 if that is unknown
   */
  public synchronized void onProbed(
      long nowNanos, Probe probe, @Nullable PathFault fault, long rttNanos) {
    PeerPath path = probe.path();
    PeerState state = peers.get(path.peer());
    if (state == null) {
      return;
    }
    state.schedule.onEnded(nowNanos, path, fault == null, links.apply(path.peer()));
    state.onProbed(nowNanos, probe, fault, rttNanos);
    reportToPaths(nowNanos, path);
  }

  /** Records that a probe has ended without a finding. The next needs no pause. */
  public synchronized void onProbeCancelled(long nowNanos, PeerPath path) {
    PeerState state = peers.get(path.peer());
    if (state != null) {
      state.schedule.onEnded(nowNanos, path, true, links.apply(path.peer()));
    }
  }

  /**
   * Takes in gossip's evidence, forgets the peers that need no state, and says what is due.
   *
   * @param connected the peers to which this node has a connection, or is making one
   */
  public synchronized Due onTick(long nowNanos, MembershipView view, Set<NodeId> connected) {
    noteHelpedMembers(nowNanos, view);
    for (NodeId id : connected) {
      Member peer = view.members().get(id);
      if (peer != null && !id.equals(view.self()) && (peers.containsKey(id) || hasChoice(peer))) {
        state(nowNanos, id).usedNanos = nowNanos;
      }
    }
    List<Probe> probes = new ArrayList<>();
    long nextNanos = Long.MAX_VALUE;
    for (NodeId id : new TreeSet<>(peers.keySet())) {
      PeerState state = Objects.requireNonNull(peers.get(id));
      Member peer = view.members().get(id);
      if (peer == null || !peer.status().usable() || isNeedless(nowNanos, view, peer, state)) {
        peers.remove(id);
      } else {
        PeerState current = state.followGossip(nowNanos, view, peer);
        peers.put(id, current);
        long nanos =
            ProbePlanner.schedule(
                nowNanos,
                view,
                peer,
                current,
                ranking(nowNanos, view, peer),
                link(nowNanos, id),
                helpedSinceNanos.get(id),
                probes);
        nextNanos = Math.min(nextNanos, nanos);
      }
    }
    return new Due(probes, nextNanos);
  }

  private void noteHelpedMembers(long nowNanos, MembershipView view) {
    helpedSinceNanos
        .keySet()
        .removeIf(id ->
            view.member(id)
                .filter(member -> member.status().usable() && !member.relaying().dialsOutOnly())
                .filter(member -> !(member.reachability() instanceof Reachability.Direct))
                .isEmpty());
    for (Member member : view.members().values()) {
      if (member.status().usable() && PeerPaths.isBehindBrokenLink(member)) {
        helpedSinceNanos.putIfAbsent(member.id(), nowNanos);
      }
    }
  }

  private static boolean hasChoice(Member peer) {
    return PeerPaths.isBehindBrokenLink(peer) || MemberAddresses.mesh(peer.state()).size() > 1;
  }

  private boolean isNeedless(long nowNanos, MembershipView view, Member peer, PeerState state) {
    return nowNanos - state.usedNanos > IN_USE_NANOS
        || (!hasChoice(peer)
            && nowNanos - state.troubleNanos > SETTLING_NANOS
            && ranking(nowNanos, view, peer).toProbe().isEmpty());
  }

  /** Returns the link to a peer, as slow as its pings have lately shown it to be. */
  public LinkProfile link(long nowNanos, NodeId peer) {
    PeerState state = peers.get(peer);
    LinkProfile measured = links.apply(peer);
    return state == null ? measured : state.slowdown.applyTo(nowNanos, measured);
  }

  /** True if the link to a peer has a price or a cap, or is thin. */
  public boolean isMetered(NodeId peer) {
    return links.apply(peer).isMetered();
  }

  /** True if no peer has state. */
  public boolean isEmpty() {
    return peers.isEmpty();
  }

  /** Describes the path that a call to a peer takes now. */
  public PathReport report(long nowNanos, MembershipView view, Member peer) {
    return report(nowNanos, view, peer, relay -> true);
  }

  public synchronized PathReport report(
      long nowNanos, MembershipView view, Member peer, Predicate<NodeId> mayRelay) {
    PeerState state = peers.get(peer.id());
    // Gossip rarely probes across a metered link, so its news may be old.
    Long sinceNanos =
        state == null && !links.apply(peer.id()).isMetered()
            ? helpedSinceNanos.get(peer.id())
            : null;
    return PathReports.of(
        nowNanos, peer, ranking(nowNanos, view, peer, mayRelay), state, sinceNanos);
  }

  /** Describes the peers that are not reached as usual, in the order of their ids. */
  public synchronized List<PathReport> troubles(long nowNanos, MembershipView view) {
    return Stream.concat(peers.keySet().stream(), helpedSinceNanos.keySet().stream())
        .distinct()
        .sorted()
        .flatMap(id -> view.member(id).stream())
        .filter(peer -> peer.status().usable())
        .map(peer -> report(nowNanos, view, peer))
        .filter(report -> report.state() != State.USUAL)
        .toList();
  }
}
