// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.paths;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.node.mesh.link.LinkProfile;
import io.rhizome.node.mesh.paths.PathTable.Probe;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides which paths to a peer are probed, and how. Runs under the lock of the {@link PathTable}.
 */
final class ProbePlanner {
  /** Gossip's next probe corrects a loss by chance within this time. */
  private static final long CHANCE_NANOS = TimeUnit.MILLISECONDS.toNanos(1_500);

  private ProbePlanner() {}

  /**
   * Adds the probes that are due, and returns the time until the next may be.
   *
   * @param helpedNanos the time since which gossip needs a helper to reach the peer; null if it
   *     needs none
   */
  static long schedule(
      long nowNanos,
      MembershipView view,
      Member peer,
      PeerState state,
      PathRanking ranking,
      LinkProfile link,
      @Nullable Long helpedNanos,
      List<Probe> probes) {
    PeerPath best = ranking.forCalls().get(0);
    boolean served = !ranking.fails(best);
    if (state.served && !served) {
      state.unservedSinceNanos = nowNanos;
      state.schedule.hastenAll(nowNanos);
    }
    if (!state.served && served && ranking.relayPaths().lead()) {
      state.schedule.hastenAll(nowNanos);
    }
    state.served = served;
    state.direct = peer.relaying().dialsOutOnly() ? List.of() : ranking.direct();
    if (best.isDirect() && ranking.works(best)) {
      state.forget(
          (path, finding) -> !path.isDirect() && !ranking.relayPaths().paths().contains(path));
    }
    boolean down = PeerPaths.seemsDown(peer);
    if (down && link.isMetered()) {
      return Long.MAX_VALUE;
    }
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
    if (state.findings.get(path) instanceof PathEvidence.Fails fails
        && fails.fault() == PathFault.STALLED) {
      return true;
    }
    return !state.slowdown.lasts(nowNanos) && (!link.isMetered() || state.faults > 1);
  }
}
