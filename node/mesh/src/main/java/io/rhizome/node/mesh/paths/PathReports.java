// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.paths;

import io.rhizome.gossip.Member;
import io.rhizome.node.mesh.paths.PathReport.State;
import org.jspecify.annotations.Nullable;

/** Turns the evidence about a peer into a {@link PathReport} for operators. */
final class PathReports {
  private static final int STALLS_TO_REPORT = 2;

  private PathReports() {}

  /**
   * Describes the best path.
   *
   * @param helpedNanos the start of a detour of which only gossip tells, or null
   */
  static PathReport of(
      long nowNanos,
      Member peer,
      PathRanking ranking,
      @Nullable PeerState state,
      @Nullable Long helpedNanos) {
    PeerPath best = ranking.forCalls().get(0);
    PeerPath rejected =
        ranking.direct().stream()
            .takeWhile(path -> ranking.fails(best) || !path.equals(best))
            .filter(ranking::fails)
            .findFirst()
            .orElse(null);
    PathEvidence.Fails failure =
        ranking.findings().get(rejected == null ? best : rejected)
                instanceof PathEvidence.Fails fails
            ? fails
            : null;
    boolean around = !best.isDirect() && !peer.relaying().dialsOutOnly();
    if (state == null || failure == null) {
      boolean shortcut = ranking.relayPaths().lead() && PeerPaths.hasAnswered(peer);
      return new PathReport(
          best,
          around && !shortcut ? State.DETOUR : State.USUAL,
          null,
          null,
          helpedNanos == null ? 0 : nowNanos - helpedNanos);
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
}
