// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.relay;

import io.rhizome.gossip.Backoff;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.paths.MemberAddresses;
import io.rhizome.node.mesh.paths.PeerPaths;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides when to ask which peer to connect to this node, and concludes whether peers can. It
 * judges this node's own port, and reads from the {@code PathTable} whom it can ask. A state
 * machine without clock or IO. Not thread-safe.
 *
 * <p>It asks after the start and after a change of address, a peer of another site if there is one.
 * After a success, it asks another peer if this node was suspected since. After a failure, it asks
 * the same peer again at growing intervals, which soon corrects a failure by chance.
 *
 * <p>A firewall that appears under a running node spares its open connections, and its own probes
 * keep gossip's way open, so nobody suspects it. Only new connections fail. The node therefore also
 * asks after a peer has knocked because it could not connect. The firewall may drop the datagrams
 * of a knock too, so the node asks after any peer's start as well, but not across a metered link.
 */
final class DialBackCheck {
  private static final long MIN_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final Backoff PAUSE_IF_UNREACHABLE_NANOS =
      new Backoff(MIN_PAUSE_NANOS, TimeUnit.HOURS.toNanos(1));
  private static final Backoff PAUSE_IF_REACHED_NANOS =
      new Backoff(MIN_PAUSE_NANOS, TimeUnit.MINUTES.toNanos(1));
  private static final Set<String> LOOPBACK = Set.of("localhost", "::1", "0:0:0:0:0:0:0:1");

  private final Map<NodeId, Integer> timesAsked = new HashMap<>();
  private final Predicate<NodeId> metered;
  private final Predicate<NodeId> inDoubt;
  private @Nullable Question pending;
  private @Nullable Question answered;
  private List<Endpoint> addresses = List.of();

  /** The peer that could not connect, until a question about that has been answered. */
  private @Nullable NodeId knocker;

  private @Nullable NodeId lastKnocker;
  private boolean unreachable;
  private boolean pausing;
  private long pauseNanos = MIN_PAUSE_NANOS;
  private long nextNanos;

  /** A request to dial back. {@code starts} is the {@link #hashOfStarts} at its time. */
  private record Question(NodeId peer, boolean otherSite, long incarnation, long starts) {}

  DialBackCheck(long nowNanos, Predicate<NodeId> metered, Predicate<NodeId> inDoubt) {
    this.inDoubt = inDoubt;
    this.metered = metered;
    nextNanos = nowNanos;
  }

  /** True if the latest peer that tried could not connect. */
  boolean isUnreachable() {
    return unreachable;
  }

  /** True if time alone makes no question due. */
  boolean isSettled() {
    return pending == null && !pausing;
  }

  /** Returns the peer to ask now, or null. The caller must report the outcome. */
  @Nullable NodeId onTick(long nowNanos, MembershipView view) {
    Member self = view.members().get(view.self());
    if (self == null || pending != null) {
      return null;
    }
    if (!MemberAddresses.mesh(self.state()).equals(addresses)) {
      addresses = MemberAddresses.mesh(self.state());
      answered = null;
      pauseNanos = MIN_PAUSE_NANOS;
      nextNanos = nowNanos;
    }
    Question last = answered;
    boolean settled =
        last != null && !unreachable && knocker == null && last.incarnation() == self.incarnation();
    boolean confirmed = settled && last != null && last.otherSite();
    long starts = hashOfStarts(view);
    pausing = nowNanos - nextNanos < 0;
    if (pausing || (confirmed && last != null && last.starts() == starts)) {
      return null;
    }
    Member peer = choose(view, self, id -> !confirmed || !metered.test(id));
    if (peer == null || (settled && !isInOtherSite(self, peer))) {
      return null;
    }
    timesAsked.keySet().retainAll(view.members().keySet());
    timesAsked.merge(peer.id(), 1, Integer::sum);
    pending = new Question(peer.id(), isInOtherSite(self, peer), self.incarnation(), starts);
    return peer.id();
  }

  /** Returns a number that changes when a member joins, restarts or is forgotten. */
  private static long hashOfStarts(MembershipView view) {
    long hash = 0;
    for (Member member : view.members().values()) {
      hash += member.id().hashCode() + (member.incarnation() >>> 32);
    }
    return hash;
  }

  private @Nullable Member choose(MembershipView view, Member self, Predicate<NodeId> mayAsk) {
    NodeId failed = unreachable && answered != null ? answered.peer() : null;
    return view.members().values().stream()
        .filter(peer -> !peer.id().equals(self.id()) && PeerPaths.canRelay(peer))
        .filter(peer -> PeerPaths.hasAnswered(peer) && !isLoopback(peer.state().mesh()))
        .filter(peer -> mayAsk.test(peer.id()))
        .min(
            Comparator.comparing((Member peer) -> !isInOtherSite(self, peer))
                .thenComparing(peer -> inDoubt.test(peer.id()))
                .thenComparing(peer -> failed == null || !peer.id().equals(failed))
                .thenComparing(peer -> Objects.equals(peer.id(), knocker))
                .thenComparing(peer -> timesAsked.getOrDefault(peer.id(), 0))
                .thenComparingLong(Member::rttNanos))
        .orElse(null);
  }

  private static boolean isInOtherSite(Member self, Member peer) {
    return !PeerPaths.siteOf(self).equals(PeerPaths.siteOf(peer));
  }

  private static boolean isLoopback(Endpoint address) {
    return address.host().startsWith("127.") || LOOPBACK.contains(address.host());
  }

  /**
   * A peer could not connect. Another one is asked if possible, because only their link may be
   * broken. Further knocks wait for the pause after an answer, since that link may stay so.
   */
  void onKnock(long nowNanos, NodeId peer) {
    if (!unreachable && knocker == null) {
      knocker = peer;
      if (!Objects.equals(peer, lastKnocker)) {
        nextNanos = nowNanos;
      }
      lastKnocker = peer;
    }
  }

  /** The peer tried to connect. */
  void onAnswer(long nowNanos, boolean reached) {
    knocker = null;
    if (reached == unreachable) {
      pauseNanos = MIN_PAUSE_NANOS;
    }
    unreachable = !reached;
    answered = pending;
    pause(nowNanos);
    // An answer seldom changes, so the next pause grows twice.
    growPause();
  }

  /** The peer could not be asked, or could not try. */
  void onNoAnswer(long nowNanos) {
    pause(nowNanos);
  }

  private void pause(long nowNanos) {
    pending = null;
    pausing = true;
    nextNanos = nowNanos + pauseNanos;
    growPause();
  }

  private void growPause() {
    pauseNanos =
        (unreachable ? PAUSE_IF_UNREACHABLE_NANOS : PAUSE_IF_REACHED_NANOS).next(pauseNanos);
  }
}
