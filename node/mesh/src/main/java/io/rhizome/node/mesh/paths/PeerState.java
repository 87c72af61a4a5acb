// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.paths;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.Reachability;
import io.rhizome.node.mesh.paths.PathTable.Probe;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The evidence about the paths to one peer, and the rules by which it changes. The lock of the
 * {@link PathTable} guards changes of the evidence; the volatile fields are read without it.
 */
final class PeerState {
  /** Evidence of this age says nothing about a fault that has just begun. */
  private static final long STALE_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** Covers the addresses of a peer, and the detours of several rounds. */
  private static final int MAX_FINDINGS = 24;

  volatile @Nullable SettledPaths settled;
  volatile Map<PeerPath, PathEvidence> findings = Map.of();

  /** The end of the time in which a ping on a direct path may still be answered. */
  volatile long doubtedUntilNanos;

  /** The direct paths at the last tick; none if the peer can only dial out. */
  volatile List<PeerPath> direct = List.of();

  final ProbeSchedule schedule;
  final SlowLinkDetector slowdown;
  private @Nullable Setting setting;
  private @Nullable Reachability reachability;
  long usedNanos;
  long troubleNanos;

  /** The number of times that a working path has failed. */
  int faults;

  /** False if the best path was a failing one at the last tick. */
  boolean served = true;

  /** The time at which {@link #served} became false. */
  long unservedSinceNanos;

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
  record SettledPaths(Member peer, Map<PeerPath, PathEvidence> findings, List<PeerPath> paths) {
    @SuppressWarnings("ReferenceEquality") // Both are replaced when they change.
    boolean holdFor(Member currentPeer, Map<PeerPath, PathEvidence> currentFindings) {
      return peer == currentPeer && findings == currentFindings;
    }
  }

  PeerState(long nowNanos) {
    schedule = new ProbeSchedule(nowNanos);
    slowdown = new SlowLinkDetector(nowNanos);
    doubtedUntilNanos = nowNanos;
    usedNanos = nowNanos;
    troubleNanos = nowNanos;
  }

  void put(PeerPath path, PathEvidence finding) {
    Map<PeerPath, PathEvidence> all = new HashMap<>(findings);
    all.put(path, finding);
    if (all.size() > MAX_FINDINGS) {
      all.entrySet().stream()
          .filter(entry -> !entry.getKey().isDirect() && !entry.getKey().equals(path))
          .min(
              Map.Entry.comparingByValue(
                  Comparator.comparing((PathEvidence known) -> known instanceof PathEvidence.Works)
                      .thenComparingLong(PathEvidence::atNanos)))
          .map(Map.Entry::getKey)
          .ifPresent(all::remove);
    }
    findings = all;
  }

  void forget(BiPredicate<PeerPath, PathEvidence> which) {
    Map<PeerPath, PathEvidence> all = new HashMap<>(findings);
    all.entrySet().removeIf(entry -> which.test(entry.getKey(), entry.getValue()));
    findings = all;
  }

  boolean isInDoubt(long nowNanos) {
    return nowNanos - doubtedUntilNanos < 0 || hasOnlyFailedAddresses();
  }

  /** True if a direct path has failed, and none works. */
  boolean hasOnlyFailedAddresses() {
    boolean fails = false;
    boolean works = false;
    for (Map.Entry<PeerPath, PathEvidence> entry : findings.entrySet()) {
      fails |= entry.getKey().isDirect() && entry.getValue() instanceof PathEvidence.Fails;
      works |= entry.getKey().isDirect() && entry.getValue() instanceof PathEvidence.Works;
    }
    return fails && !works;
  }

  /** See {@link PathTable#isBlocked}. */
  boolean isBlocked() {
    Map<PeerPath, PathEvidence> known = findings;
    for (PeerPath path : direct) {
      if (!(known.get(path) instanceof PathEvidence.Fails fails) || fails.failedProbes() == 0) {
        return false;
      }
    }
    boolean ignored = false;
    for (PathEvidence finding : known.values()) {
      if (!(finding instanceof PathEvidence.Fails fails)) {
        return false;
      }
      ignored |= fails.failedProbes() > 0 && fails.fault() != PathFault.REFUSED;
    }
    return ignored;
  }

  void onFailed(long nowNanos, PeerPath path, PathFault fault) {
    troubleNanos = nowNanos;
    if (findings.get(path) instanceof PathEvidence.Fails before) {
      boolean saysMore = before.failedProbes() == 0 && fault != PathFault.SILENT;
      put(
          path,
          new PathEvidence.Fails(
              nowNanos,
              before.sinceNanos(),
              saysMore ? fault : before.fault(),
              before.failedProbes()));
      if (!served) {
        // Calls wait for the peer, and no pause should keep them from a link that has healed.
        schedule.hasten(PeerPath::isDirect);
      }
      return;
    }
    // One outage fails every path that calls then try, which is no sign of a recurring fault.
    if (faults == 0 || findings.get(path) instanceof PathEvidence.Works) {
      faults++;
    }
    forget((other, finding) ->
        finding instanceof PathEvidence.Works
            && nowNanos - finding.atNanos() > STALE_NANOS
            && (path.isDirect() || !other.isDirect()));
    put(path, new PathEvidence.Fails(nowNanos, nowNanos, fault, 0));
    schedule.hasten(path::equals);
  }

  /** See {@link PathTable#onProbed}. */
  void onProbed(long nowNanos, Probe probe, @Nullable PathFault fault, long rttNanos) {
    PeerPath path = probe.path();
    PathEvidence before = findings.get(path);
    if (fault == null) {
      put(path, new PathEvidence.Works(nowNanos, rttNanos));
      if (!path.isDirect()) {
        // The link may just have healed, or the peer was starting when it refused a connection.
        schedule.hasten(PeerPath::isDirect);
      }
    } else if (!isOutdated(probe, fault, before)) {
      PathEvidence.Fails earlier = before instanceof PathEvidence.Fails fails ? fails : null;
      int failedProbes = earlier != null && earlier.fault() == fault ? earlier.failedProbes() : 0;
      troubleNanos = nowNanos;
      put(
          path,
          new PathEvidence.Fails(
              nowNanos,
              earlier == null ? nowNanos : earlier.sinceNanos(),
              fault,
              failedProbes + 1));
    }
  }

  /** The link may have healed after a probe's last packet. Small calls do not refute a stall. */
  private static boolean isOutdated(Probe probe, PathFault fault, @Nullable PathEvidence before) {
    return before instanceof PathEvidence.Works works
        && works.atNanos() - probe.startedNanos() > 0
        && (fault != PathFault.STALLED || works.rttNanos() != PathEvidence.Works.UNPROBED);
  }

  /** Returns the peer's state, which is a new one if this one is void. */
  PeerState followGossip(long nowNanos, MembershipView view, Member peer) {
    Setting setting = Setting.of(view, peer);
    Setting before = this.setting;
    PeerState state = this;
    if (before != null && before.bootEpoch() != setting.bootEpoch()) {
      state = new PeerState(nowNanos);
      state.usedNanos = this.usedNanos;
    } else if (before != null && !before.equals(setting)) {
      // A failed path stays failed until its probe, since calls would otherwise return to it.
      state.forget((path, finding) ->
          path.isDirect()
              && (finding instanceof PathEvidence.Works
                  || !setting.addresses().contains(path.address())));
      state.schedule.hastenAll(nowNanos);
    }
    state.setting = setting;
    Reachability reachability = peer.reachability();
    if (state.reachability != null
        && !state.reachability.getClass().equals(reachability.getClass())) {
      if (PeerPaths.isBehindBrokenLink(peer)) {
        state.forget((path, finding) -> path.isDirect() && finding instanceof PathEvidence.Works);
        // The lists show a path again, so its earlier failure is out of date.
        state.forget(
            (path, finding) -> !path.onward().isEmpty() && finding instanceof PathEvidence.Fails);
      } else if (reachability instanceof Reachability.Direct) {
        state.schedule.hasten(PeerPath::isDirect);
      }
    }
    state.reachability = reachability;
    return state;
  }
}
