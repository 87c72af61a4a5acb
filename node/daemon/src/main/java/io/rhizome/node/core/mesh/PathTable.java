// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.mesh;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.node.core.mesh.PathReport.State;
import io.rhizome.node.core.mesh.link.LinkProfile;
import io.rhizome.node.core.mesh.link.PathWatch.Trust;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Function;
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
 * <p>A peer has state only while it is in use, and has either a fault or several addresses.
 */
public final class PathTable {
  /** A peer counts as in use for this long after its last connection. */
  static final long IN_USE_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** A peer whose direct path has worked for this long is forgotten, with its pauses. */
  private static final long SETTLING_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** Evidence of this age says nothing about a fault that has just begun. */
  private static final long STALE_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** Gossip's next probe corrects a loss by chance within this time. */
  private static final long CHANCE_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

  private static final int STALLS_TO_REPORT = 2;

  /** Covers the addresses of a peer, and the detours of several rounds. */
  private static final int MAX_FINDINGS = 24;

  private final Function<NodeId, LinkProfile> links;
  private final Map<NodeId, PeerState> peers = new ConcurrentHashMap<>();

  /** The members that gossip reaches only through a helper, each with the time since when. */
  private final Map<NodeId, Long> helpedSinceNanos = new HashMap<>();

  /** A probe to start now. Its result goes to {@link #onProbed}. */
  record Probe(PeerPath path, long startedNanos, boolean padded) {}

  /** The probes to start, and the time until the next tick; {@link Long#MAX_VALUE} for none. */
  record Due(List<Probe> probes, long nextTickNanos) {}

  /** What findings depend on. They are void once it changes. */
  private record Setting(long bootEpoch, List<Endpoint> addresses, List<Endpoint> ownAddresses) {
    static Setting of(MembershipView view, Member peer) {
      return new Setting(
          peer.incarnation() >>> 32,
          MemberAddresses.mesh(peer.state()),
          view.member(view.self())
              .map(self -> MemberAddresses.mesh(self.state()))
              .orElse(List.of()));
    }
  }

  /** The direct paths for calls, which hold as long as the peer's entry and the findings do. */
  private record SettledPaths(Member peer, Map<PeerPath, Finding> findings, List<PeerPath> paths) {
    @SuppressWarnings("ReferenceEquality") // Both are replaced when they change.
    boolean holdFor(Member currentPeer, Map<PeerPath, Finding> currentFindings) {
      return peer == currentPeer && findings == currentFindings;
    }
  }

  private static final class PeerState {
    volatile @Nullable SettledPaths settled;
    volatile Map<PeerPath, Finding> findings = Map.of();

    /** The end of the time in which a ping on a direct path may still be answered. */
    volatile long doubtedUntilNanos;

    /** The direct paths at the last tick; none if the peer can only dial out. */
    volatile List<PeerPath> direct = List.of();

    final ProbeSchedule schedule;
    final Slowdown slowdown;
    @Nullable Setting setting;
    @Nullable Reachability reachability;
    long usedNanos;
    long troubleNanos;

    /** The number of times that a working path has failed. */
    int faults;

    /** False if the best path was a failing one at the last tick. */
    boolean served = true;

    /** The time at which {@link #served} became false. */
    long unservedSinceNanos;

    PeerState(long nowNanos) {
      schedule = new ProbeSchedule(nowNanos);
      slowdown = new Slowdown(nowNanos);
      doubtedUntilNanos = nowNanos;
      usedNanos = nowNanos;
      troubleNanos = nowNanos;
    }

    void put(PeerPath path, Finding finding) {
      Map<PeerPath, Finding> all = new HashMap<>(findings);
      all.put(path, finding);
      if (all.size() > MAX_FINDINGS) {
        all.entrySet().stream()
            .filter(
                entry -> !entry.getKey().isDirect() && entry.getValue() instanceof Finding.Fails)
            .min(Comparator.comparingLong(entry -> entry.getValue().atNanos()))
            .map(Map.Entry::getKey)
            .ifPresent(all::remove);
      }
      findings = all;
    }

    void forget(BiPredicate<PeerPath, Finding> which) {
      Map<PeerPath, Finding> all = new HashMap<>(findings);
      all.entrySet().removeIf(entry -> which.test(entry.getKey(), entry.getValue()));
      findings = all;
    }
  }

  /** Creates a table without evidence. {@code links} describes the link to a peer. */
  public PathTable(Function<NodeId, LinkProfile> links) {
    this.links = links;
  }

  /** Returns a table that ranks by the membership alone. */
  public static PathTable withoutEvidence() {
    return new PathTable(peer -> LinkProfile.UNKNOWN);
  }

  PathRanking ranking(long nowNanos, MembershipView view, Member peer) {
    return new PathRanking(
        view,
        peer,
        findings(peer.id()),
        relay -> !relay.equals(view.self()) && isInDoubt(nowNanos, relay));
  }

  /**
   * Returns {@link PathRanking#toTry}, without ranking a healthy peer's addresses for each call.
   */
  List<PeerPath> toTry(long nowNanos, MembershipView view, Member peer) {
    PeerState state = peers.get(peer.id());
    SettledPaths known = state == null ? null : state.settled;
    if (state != null && known != null && known.holdFor(peer, state.findings)) {
      return known.paths();
    }
    PathRanking ranking = ranking(nowNanos, view, peer);
    List<PeerPath> paths = ranking.toTry();
    if (state != null && ranking.isSettled()) {
      state.settled = new SettledPaths(peer, ranking.findings(), paths);
    }
    return paths;
  }

  private Map<PeerPath, Finding> findings(NodeId peer) {
    PeerState state = peers.get(peer);
    return state == null ? Map.of() : state.findings;
  }

  /** True if a ping to a peer is unanswered, or its direct paths have failed. */
  public boolean isInDoubt(long nowNanos, NodeId peer) {
    PeerState state = peers.get(peer);
    if (state == null) {
      return false;
    }
    boolean fails = false;
    boolean works = false;
    for (Map.Entry<PeerPath, Finding> entry : state.findings.entrySet()) {
      fails |= entry.getKey().isDirect() && entry.getValue() instanceof Finding.Fails;
      works |= entry.getKey().isDirect() && entry.getValue() instanceof Finding.Works;
    }
    return nowNanos - state.doubtedUntilNanos < 0 || (fails && !works);
  }

  /** Returns the relays of which a call to a peer needs one; empty if a direct path may do. */
  public List<NodeId> relays(long nowNanos, MembershipView view, Member peer) {
    if (toTry(nowNanos, view, peer).get(0).isDirect()) {
      return List.of();
    }
    PathRanking ranking = ranking(nowNanos, view, peer);
    List<PeerPath> paths = ranking.forCalls();
    return paths.get(0).isDirect()
            || paths.stream().anyMatch(path -> path.isDirect() && !ranking.fails(path))
        ? List.of()
        : paths.stream().filter(path -> !path.isDirect()).map(PeerPath::firstHop).toList();
  }

  /**
   * Returns how routers see a peer. A circuit counts as direct, since a call takes it by itself.
   * Nodes of 0.2 take no circuits, so gossip's helper must forward the request if the peer is one,
   * or if the helper is one and no other relay leads there.
   */
  public Reachability reachability(long nowNanos, MembershipView view, Member peer) {
    boolean blocked = isBlocked(peer.id());
    if (!(peer.reachability() instanceof Reachability.Via via)) {
      return blocked ? Reachability.NONE : peer.reachability();
    }
    if (!peer.relaying().supported()) {
      return via;
    }
    if (view.member(via.relay()).filter(helper -> helper.relaying().supported()).isPresent()) {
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
    if (state == null) {
      return false;
    }
    Map<PeerPath, Finding> findings = state.findings;
    for (PeerPath path : state.direct) {
      if (!(findings.get(path) instanceof Finding.Fails fails) || fails.failedProbes() == 0) {
        return false;
      }
    }
    boolean ignored = false;
    for (Finding finding : findings.values()) {
      if (!(finding instanceof Finding.Fails fails)) {
        return false;
      }
      ignored |= fails.failedProbes() > 0 && fails.fault() != PathFault.REFUSED;
    }
    return ignored;
  }

  boolean hasFailed(PeerPath path) {
    return findings(path.peer()).get(path) instanceof Finding.Fails;
  }

  boolean works(PeerPath path) {
    return findings(path.peer()).get(path) instanceof Finding.Works;
  }

  /** True if a path works, and has done so after a time. */
  boolean hasWorkedSince(PeerPath path, long nanos) {
    return findings(path.peer()).get(path) instanceof Finding.Works works
        && works.atNanos() - nanos > 0;
  }

  Trust trust(PeerPath path) {
    Map<PeerPath, Finding> findings = findings(path.peer());
    if (!(findings.get(path) instanceof Finding.Fails fails)) {
      return Trust.TRUSTED;
    }
    return fails.failedProbes() > 0
            && findings.values().stream().anyMatch(Finding.Works.class::isInstance)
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
  synchronized void onPinged(long nowNanos, PeerPath path, long answerNanos) {
    if (path.isDirect()) {
      PeerState state = state(nowNanos, path.peer());
      if (!state.slowdown.lasts(nowNanos)) {
        state.doubtedUntilNanos = nowNanos + answerNanos;
      }
    }
  }

  /** Records that a connection could not be made, broke, or fell silent. */
  synchronized void onFailed(long nowNanos, PeerPath path, PathFault fault) {
    PeerState state = state(nowNanos, path.peer());
    state.troubleNanos = nowNanos;
    if (state.findings.get(path) instanceof Finding.Fails before) {
      boolean saysMore = before.failedProbes() == 0 && fault != PathFault.SILENT;
      state.put(
          path,
          new Finding.Fails(
              nowNanos,
              before.sinceNanos(),
              saysMore ? fault : before.fault(),
              before.failedProbes()));
      if (!state.served) {
        // Calls wait for the peer, and no pause should keep them from a link that has healed.
        state.schedule.hasten(PeerPath::isDirect);
      }
      return;
    }
    state.faults++;
    state.forget(
        (other, finding) ->
            finding instanceof Finding.Works
                && nowNanos - finding.atNanos() > STALE_NANOS
                && (path.isDirect() || !other.isDirect()));
    state.put(path, new Finding.Fails(nowNanos, nowNanos, fault, 0));
    state.schedule.hasten(path::equals);
  }

  /** Records the late answer to a ping. */
  synchronized void onPingAnswered(long nowNanos, PeerPath path, long sentNanos) {
    state(nowNanos, path.peer()).slowdown.onLateAnswer(nowNanos, sentNanos);
    if (findings(path.peer()).get(path) instanceof Finding.Fails fails
        && fails.fault() == PathFault.SILENT) {
      state(nowNanos, path.peer()).put(path, new Finding.Works(nowNanos, Finding.Works.UNPROBED));
    }
  }

  /** Records how long a call has waited for its answer. */
  void onAnswerTime(long nowNanos, NodeId peer, long sentNanos) {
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
  boolean onAnswered(long nowNanos, PeerPath path, long connectedNanos) {
    PeerState state = peers.get(path.peer());
    if (state == null) {
      return false;
    }
    Finding before = state.findings.get(path);
    boolean news =
        before == null
            || (before instanceof Finding.Fails fails
                && fails.fault() != PathFault.STALLED
                && connectedNanos - fails.sinceNanos() > 0);
    if (news) {
      synchronized (this) {
        state.put(path, new Finding.Works(nowNanos, Finding.Works.UNPROBED));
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
  synchronized void onProbed(long nowNanos, Probe probe, @Nullable PathFault fault, long rttNanos) {
    PeerPath path = probe.path();
    PeerState state = peers.get(path.peer());
    if (state == null) {
      return;
    }
    state.schedule.onEnded(nowNanos, path, fault == null, links.apply(path.peer()));
    Finding before = state.findings.get(path);
    if (fault == null) {
      state.put(path, new Finding.Works(nowNanos, rttNanos));
      if (!path.isDirect()) {
        // The link may just have healed, or the peer was starting when it refused a connection.
        state.schedule.hasten(PeerPath::isDirect);
      }
    } else if (!isOutdated(probe, fault, before)) {
      Finding.Fails earlier = before instanceof Finding.Fails fails ? fails : null;
      int failedProbes = earlier != null && earlier.fault() == fault ? earlier.failedProbes() : 0;
      state.troubleNanos = nowNanos;
      state.put(
          path,
          new Finding.Fails(
              nowNanos,
              earlier == null ? nowNanos : earlier.sinceNanos(),
              fault,
              failedProbes + 1));
    }
  }

  /** Records that a probe has ended without a finding. The next needs no pause. */
  synchronized void onProbeCancelled(long nowNanos, PeerPath path) {
    PeerState state = peers.get(path.peer());
    if (state != null) {
      state.schedule.onEnded(nowNanos, path, true, links.apply(path.peer()));
    }
  }

  /** The link may have healed after a probe's last packet. Small calls do not refute a stall. */
  private static boolean isOutdated(Probe probe, PathFault fault, @Nullable Finding before) {
    return before instanceof Finding.Works works
        && works.atNanos() - probe.startedNanos() > 0
        && (fault != PathFault.STALLED || works.rttNanos() != Finding.Works.UNPROBED);
  }

  /**
   * Takes in gossip's evidence, forgets the peers that need no state, and says what is due.
   *
   * @param connected the peers to which this node has a connection, or is making one
   */
  synchronized Due onTick(long nowNanos, MembershipView view, Set<NodeId> connected) {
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
        PeerState current = followGossip(nowNanos, view, peer, state);
        nextNanos = Math.min(nextNanos, schedule(nowNanos, view, peer, current, probes));
      }
    }
    return new Due(probes, nextNanos);
  }

  private void noteHelpedMembers(long nowNanos, MembershipView view) {
    helpedSinceNanos
        .keySet()
        .removeIf(
            id ->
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

  /** Returns the peer's state, which is a new one if the old one is void. */
  private PeerState followGossip(long nowNanos, MembershipView view, Member peer, PeerState known) {
    Setting setting = Setting.of(view, peer);
    Setting before = known.setting;
    PeerState state = known;
    if (before != null && before.bootEpoch() != setting.bootEpoch()) {
      state = new PeerState(nowNanos);
      state.usedNanos = known.usedNanos;
      peers.put(peer.id(), state);
    } else if (before != null && !before.equals(setting)) {
      // A failed path stays failed until its probe, since calls would otherwise return to it.
      state.forget(
          (path, finding) ->
              path.isDirect()
                  && (finding instanceof Finding.Works
                      || !setting.addresses().contains(path.address())));
      state.schedule.hastenAll(nowNanos);
    }
    state.setting = setting;
    Reachability reachability = peer.reachability();
    if (state.reachability != null
        && !state.reachability.getClass().equals(reachability.getClass())) {
      if (PeerPaths.isBehindBrokenLink(peer)) {
        state.forget((path, finding) -> path.isDirect() && finding instanceof Finding.Works);
      } else if (reachability instanceof Reachability.Direct) {
        state.schedule.hasten(PeerPath::isDirect);
      }
    }
    state.reachability = reachability;
    return state;
  }

  /** Adds the probes that are due, and returns the time until the next may be. */
  private long schedule(
      long nowNanos, MembershipView view, Member peer, PeerState state, List<Probe> probes) {
    PathRanking ranking = ranking(nowNanos, view, peer);
    PeerPath best = ranking.forCalls().get(0);
    boolean served = !ranking.fails(best);
    if (state.served && !served) {
      state.unservedSinceNanos = nowNanos;
      state.schedule.hastenAll(nowNanos);
    }
    state.served = served;
    state.direct = peer.relaying().dialsOutOnly() ? List.of() : ranking.direct();
    if (best.isDirect() && ranking.works(best)) {
      state.forget((path, finding) -> !path.isDirect());
    }
    LinkProfile link = link(nowNanos, peer.id());
    boolean down = PeerPaths.seemsDown(peer);
    if (down && link.isMetered()) {
      return Long.MAX_VALUE;
    }
    Long helpedNanos = helpedSinceNanos.get(peer.id());
    if (helpedNanos != null && state.faults == 0 && nowNanos - helpedNanos < CHANCE_NANOS) {
      return helpedNanos + CHANCE_NANOS - nowNanos;
    }
    List<PeerPath> wanted =
        ranking.toProbe().stream().filter(path -> path.isDirect() || !down).toList();
    state.schedule.retain(path -> wanted.contains(path) || state.findings.containsKey(path));
    long nextNanos = Long.MAX_VALUE;
    for (PeerPath path : wanted) {
      boolean isDetour =
          !path.isDirect()
              && !path.firstHop().equals(view.self())
              && !peer.relaying().dialsOutOnly();
      long nanos = state.schedule.nanosUntilDue(nowNanos, path, isDetour, link);
      if (nanos <= 0) {
        state.schedule.onStarted(nowNanos, path, isDetour, link);
        probes.add(new Probe(path, nowNanos, needsPadding(nowNanos, state, path, link)));
      } else {
        nextNanos = Math.min(nextNanos, nanos);
      }
    }
    return nextNanos;
  }

  /**
   * Full packets cost 15 kB. A metered link gets them only if its trouble recurs, and a link whose
   * trouble is a slowdown only after a stall.
   */
  private static boolean needsPadding(
      long nowNanos, PeerState state, PeerPath path, LinkProfile link) {
    if (state.findings.get(path) instanceof Finding.Fails fails
        && fails.fault() == PathFault.STALLED) {
      return true;
    }
    return !state.slowdown.lasts(nowNanos) && (!link.isMetered() || state.faults > 1);
  }

  /** Returns the link to a peer, as slow as its pings have lately shown it to be. */
  LinkProfile link(long nowNanos, NodeId peer) {
    PeerState state = peers.get(peer);
    LinkProfile measured = links.apply(peer);
    return state == null ? measured : state.slowdown.applyTo(nowNanos, measured);
  }

  /** True if the link to a peer has a price or a cap, or is thin. */
  public boolean isMetered(NodeId peer) {
    return links.apply(peer).isMetered();
  }

  /** True if no peer has state. */
  boolean isEmpty() {
    return peers.isEmpty();
  }

  /** Describes the path that a call to a peer takes now. */
  public synchronized PathReport report(long nowNanos, MembershipView view, Member peer) {
    PathRanking ranking = ranking(nowNanos, view, peer);
    PeerPath best = ranking.forCalls().get(0);
    PeerPath rejected =
        ranking.direct().stream()
            .takeWhile(path -> ranking.fails(best) || !path.equals(best))
            .filter(ranking::fails)
            .findFirst()
            .orElse(null);
    Finding.Fails failure =
        ranking.findings().get(rejected == null ? best : rejected) instanceof Finding.Fails fails
            ? fails
            : null;
    PeerState state = peers.get(peer.id());
    boolean around = !best.isDirect() && !peer.relaying().dialsOutOnly();
    if (state == null || failure == null) {
      // Gossip rarely probes across a metered link, so its news may be old.
      Long sinceNanos =
          state == null && !links.apply(peer.id()).isMetered()
              ? helpedSinceNanos.get(peer.id())
              : null;
      return new PathReport(
          best,
          around ? State.DETOUR : State.USUAL,
          null,
          null,
          sinceNanos == null ? 0 : nowNanos - sinceNanos);
    }
    long lastedNanos = nowNanos - failure.sinceNanos();
    State verdict = around ? State.DETOUR : State.USUAL;
    if (failure.fault() == PathFault.STALLED && failure.failedProbes() >= STALLS_TO_REPORT) {
      verdict = State.STALLED;
    } else if (ranking.fails(best)) {
      verdict = State.BLOCKED;
      lastedNanos = state.served ? 0 : nowNanos - state.unservedSinceNanos;
    }
    return new PathReport(best, verdict, rejected, failure.fault(), lastedNanos);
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
