// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.mesh;

import io.rhizome.gossip.Backoff;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.node.core.mesh.PeerPaths.Findings;
import io.rhizome.node.core.mesh.link.PathWatch.Trust;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds out which paths to a peer work. Gossip cannot tell alone: a link may pass its datagrams and
 * drop connections, and a metered link is rarely probed. A state machine without clock or IO.
 * Thread-safe.
 *
 * <p>A check opens a new connection over one path. A round checks the paths to a peer one by one,
 * the preferred first, until one works. A round begins after trouble on a path, and if gossip keeps
 * reaching the peer only through a helper. While the preferred path is broken, rounds repeat at
 * growing intervals. Only a check clears a broken path.
 *
 * <p>A direct path is given up only for a relay that passed a check. Calls to a peer that is down
 * thus fail without trying relays.
 */
final class PathChecks {
  private static final long MIN_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(15);

  /** The time after a round in which trouble starts no other. A busy peer causes many time-outs. */
  private static final long REST_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Lengthens the rest and the longest pause on a metered link, since a check costs kilobytes. */
  private static final int METERED_FACTOR = 4;

  /** Gossip's next probe corrects a loss by chance within this time. */
  private static final long CHANCE_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

  private static final long UNKNOWN_BOOT = -1;

  private final Predicate<NodeId> metered;

  /** Holds only the peers with recent trouble or a broken path. */
  private final Map<NodeId, PeerState> peers = new ConcurrentHashMap<>();

  private long checks;

  /** A running check. Its result goes to {@link #onResult}. */
  record Check(PeerPath path, long number) {}

  private static final class PeerState {
    volatile Findings findings = Findings.NONE;
    final Set<NodeId> doubted = new HashSet<>();

    /** The hops that the running round has not checked yet. */
    final Deque<NodeId> unchecked = new ArrayDeque<>();

    /** The hops that failed in the running round. */
    final Set<NodeId> failed = new HashSet<>();

    /** The hops that failed in the last round, if it found one that works. */
    Set<NodeId> replaced = Set.of();

    @Nullable Check running;
    long bootEpoch = UNKNOWN_BOOT;

    /** True if gossip reached the peer only through a helper at the last tick. */
    boolean indirect;

    long nextNanos;
    long restUntilNanos;
    long pauseNanos = MIN_PAUSE_NANOS;
    long detourSinceNanos;

    PeerState(long nowNanos) {
      nextNanos = nowNanos;
      restUntilNanos = nowNanos;
    }
  }

  /** Creates the checks. {@code metered} tests whether the link to a peer is metered. */
  PathChecks(Predicate<NodeId> metered) {
    this.metered = metered;
  }

  /** Returns what is known of the paths to a peer. Takes no lock. */
  Findings findings(NodeId peer) {
    PeerState state = peers.get(peer);
    return state == null ? Findings.NONE : state.findings;
  }

  synchronized Trust trust(PeerPath path) {
    PeerState state = peers.get(path.peer());
    if (state != null && state.replaced.contains(path.firstHop())) {
      return Trust.REPLACED;
    }
    return state != null && state.doubted.contains(path.firstHop()) ? Trust.DOUBTED : Trust.TRUSTED;
  }

  /** Records a sign that a path may be broken. */
  synchronized void onTrouble(long nowNanos, PeerPath path) {
    PeerState state = peers.computeIfAbsent(path.peer(), peer -> new PeerState(nowNanos));
    if (!state.findings.broken().contains(path.firstHop()) && state.doubted.add(path.firstHop())) {
      state.nextNanos = state.restUntilNanos;
    }
  }

  /** Records that a connection over a path broke or could not be made. */
  synchronized void onFailed(long nowNanos, PeerPath path) {
    onTrouble(nowNanos, path);
    PeerState state = Objects.requireNonNull(peers.get(path.peer()));
    state.findings = state.findings.withBroken(path.firstHop());
  }

  /** Returns whether any peer has trouble or a broken path, so that ticks are needed. */
  boolean needsTicks() {
    return !peers.isEmpty();
  }

  /** Returns the checks to start now. */
  synchronized List<Check> onTick(long nowNanos, MembershipView view) {
    for (Member member : view.members().values()) {
      if (PeerPaths.isBehindBrokenLink(member)) {
        peers.computeIfAbsent(member.id(), peer -> new PeerState(nowNanos));
      }
    }
    List<Check> due = new ArrayList<>();
    peers.forEach(
        (id, state) -> {
          Member peer = view.members().get(id);
          if (peer == null || !peer.status().usable() || hasRestarted(peer, state)) {
            peers.remove(id);
            return;
          }
          followGossip(nowNanos, peer, state);
          if (state.running == null && nowNanos - state.nextNanos >= 0 && !seemsDown(peer)) {
            Check first = beginRound(nowNanos, view, peer, state);
            if (first != null) {
              due.add(first);
            }
          }
        });
    return due;
  }

  private static boolean hasRestarted(Member peer, PeerState state) {
    long before = state.bootEpoch;
    state.bootEpoch = peer.incarnation() >>> 32;
    return before != UNKNOWN_BOOT && before != state.bootEpoch;
  }

  private static boolean seemsDown(Member peer) {
    return peer.status() == Member.Status.SUSPECT
        && peer.reachability() instanceof Reachability.None;
  }

  private static void followGossip(long nowNanos, Member peer, PeerState state) {
    boolean indirect = PeerPaths.isBehindBrokenLink(peer);
    if (indirect == state.indirect) {
      return;
    }
    state.indirect = indirect;
    if (state.findings.broken().contains(peer.id())) {
      state.pauseNanos = MIN_PAUSE_NANOS;
      state.nextNanos = nowNanos;
    } else if (indirect) {
      state.findings = Findings.NONE;
      state.nextNanos = state.doubted.isEmpty() ? nowNanos + CHANCE_NANOS : nowNanos;
    }
  }

  /** Returns the first check of a round, or null if no round is needed. */
  private @Nullable Check beginRound(
      long nowNanos, MembershipView view, Member peer, PeerState state) {
    Findings known = state.findings;
    List<NodeId> hops = PeerPaths.toCheck(view, peer, known);
    boolean unsettled =
        !state.doubted.isEmpty()
            || known.broken().contains(hops.get(0))
            || (state.indirect && !known.works(peer.id()));
    if (hops.size() > 1 && unsettled) {
      state.unchecked.addAll(hops);
      return nextCheck(nowNanos, peer.id(), state);
    }
    if (hops.size() == 1 || (!state.indirect && known.broken().isEmpty())) {
      peers.remove(peer.id());
    }
    state.replaced = Set.of();
    state.nextNanos = nowNanos + MAX_PAUSE_NANOS;
    return null;
  }

  /** Handles the result of a check. Returns the next check to start, or null. */
  synchronized @Nullable Check onResult(long nowNanos, Check check, boolean works) {
    PeerPath path = check.path();
    PeerState state = peers.get(path.peer());
    if (state == null || !check.equals(state.running)) {
      return null;
    }
    if (works) {
      endRound(nowNanos, path.peer(), state, path.firstHop());
      return null;
    }
    state.failed.add(path.firstHop());
    state.findings = state.findings.withBroken(path.firstHop());
    return nextCheck(nowNanos, path.peer(), state);
  }

  private @Nullable Check nextCheck(long nowNanos, NodeId peer, PeerState state) {
    NodeId hop = state.unchecked.poll();
    boolean stillWorks =
        hop != null
            && state.findings.works(hop)
            && !state.doubted.contains(hop)
            && !state.findings.broken().contains(hop);
    if (hop == null || stillWorks) {
      endRound(nowNanos, peer, state, hop);
    } else {
      state.running = new Check(new PeerPath(peer, hop), checks++);
    }
    return state.running;
  }

  private void endRound(long nowNanos, NodeId peer, PeerState state, @Nullable NodeId working) {
    NodeId before = state.findings.working();
    if (before == null || before.equals(peer)) {
      state.detourSinceNanos = nowNanos;
    }
    Set<NodeId> broken =
        new HashSet<>(Objects.equals(peer, working) ? Set.of() : state.findings.broken());
    broken.remove(working);
    state.findings = new Findings(broken, working);
    state.replaced = working == null ? Set.of() : Set.copyOf(state.failed);

    int factor = metered.test(peer) ? METERED_FACTOR : 1;
    state.pauseNanos =
        Objects.equals(before, working)
            ? new Backoff(MIN_PAUSE_NANOS, factor * MAX_PAUSE_NANOS).next(state.pauseNanos)
            : MIN_PAUSE_NANOS;
    state.restUntilNanos = nowNanos + factor * REST_NANOS;
    state.nextNanos = state.failed.isEmpty() ? state.restUntilNanos : nowNanos + state.pauseNanos;
    state.running = null;
    state.unchecked.clear();
    state.failed.clear();
    state.doubted.clear();
  }

  /** Returns the peers whose direct path was replaced by a relay. */
  synchronized List<Detour> detours(long nowNanos) {
    List<Detour> detours = new ArrayList<>();
    peers.forEach(
        (peer, state) -> {
          NodeId relay = state.findings.working();
          if (relay != null && state.replaced.contains(peer)) {
            detours.add(new Detour(peer, relay, nowNanos - state.detourSinceNanos));
          }
        });
    return detours;
  }
}
