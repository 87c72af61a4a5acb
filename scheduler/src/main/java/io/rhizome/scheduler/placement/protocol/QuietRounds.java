// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement.protocol;

import io.rhizome.gossip.MembershipView;
import io.rhizome.scheduler.placement.NodeReport;
import java.util.List;

/**
 * Decides when a node rests. It does after {@value #SETTLING_ROUNDS} rounds without requests,
 * loads, or a change of its copies or of any member. Not thread-safe.
 */
final class QuietRounds {
  /** Outlasts a takeover and the agreement on an unload, so that neither meets standing reports. */
  static final int SETTLING_ROUNDS = 12;

  private List<Object> last = List.of();
  private int quietRounds;

  void onRound(MembershipView membership, NodeReport report) {
    List<Object> facts =
        List.of(
            StandingReports.facts(report),
            membership.members().values().stream()
                .map(member ->
                    List.of(
                        member.id(),
                        member.status(),
                        member.incarnation(),
                        member.state().models()))
                .toList());
    boolean busy =
        report.busyCores() > 0
            || !report.demand().isEmpty()
            || StandingReports.knowsOfALoad(report);
    quietRounds = busy || !facts.equals(last) ? 0 : Math.min(SETTLING_ROUNDS, quietRounds + 1);
    last = facts;
  }

  /** Ends the rest, because of an event that reports do not show. */
  void reset() {
    quietRounds = 0;
  }

  boolean isResting() {
    return quietRounds == SETTLING_ROUNDS;
  }
}
