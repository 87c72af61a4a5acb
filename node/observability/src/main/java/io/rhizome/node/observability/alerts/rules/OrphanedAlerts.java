// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts.rules;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.AlertDelivery;
import io.rhizome.mesh.v1.AlertNotice;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.v1.AlertInfo;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Resolves the alerts that are open at a receiver although no node follows them: their sender is
 * gone, or this node sent them and has lost their resolution. Not thread-safe.
 */
final class OrphanedAlerts {
  /** An orphan's condition must be gone for this long, in which a restarting sender returns. */
  private static final long GRACE_MILLIS = 60_000;

  private final NodeId self;

  /** The time at which each orphan resolves, unless its condition is seen. */
  private Map<DeliveryKey, Long> dueMillis = Map.of();

  private long lastRoundMillis;

  OrphanedAlerts(NodeId self) {
    this.self = self;
  }

  /**
   * Runs one round, and returns the resolutions that are due.
   *
   * @param unattended the firing notices whose resolution no other node that is present owes
   * @param followed tests whether this node's tracker or queue will still tell the receiver
   */
  Map<DeliveryKey, AlertNotice> step(
      long nowMillis,
      AlertPolicy policy,
      AlertOwners owners,
      AlertFindings findings,
      List<AlertDelivery> unattended,
      Predicate<AlertDelivery> followed) {
    if (nowMillis < lastRoundMillis) {
      // The clock was set back, so each wait begins anew.
      dueMillis = Map.of();
    }
    lastRoundMillis = nowMillis;
    Map<DeliveryKey, Long> waiting = new HashMap<>();
    Map<DeliveryKey, AlertNotice> resolutions = new HashMap<>();
    for (AlertDelivery orphan : unattended) {
      AlertInfo alert = orphan.getAlert();
      AlertReceiver receiver = policy.receiver(orphan.getReceiver()).orElse(null);
      int rank = owners.rank(self, alert);
      boolean ofAnother = DeliveryLog.lacksSender(orphan, self::equals);
      if (receiver == null
          || (ofAnother && rank >= AlertOwners.OWNERS)
          || mayHold(alert, policy, findings)) {
        continue;
      }
      DeliveryKey key = DeliveryKey.of(orphan);
      long due = dueMillis.getOrDefault(key, nowMillis + GRACE_MILLIS);
      if (followed.test(orphan)) {
        due = Math.max(due, nowMillis + GRACE_MILLIS);
      } else if (nowMillis >= due) {
        resolutions.put(
            key,
            AlertNotice.newBuilder()
                .setAlert(alert)
                .setResolved(true)
                .setTimeMillis(nowMillis)
                .setDelayMillis(rank * AlertTracker.RANK_DELAY_MILLIS)
                .build());
        // A receiver that refuses the resolution is asked again as seldom as it is reminded.
        due = nowMillis + receiver.repeatMillis();
      }
      waiting.put(key, due);
    }
    dueMillis = waiting;
    return resolutions;
  }

  private static boolean mayHold(AlertInfo alert, AlertPolicy policy, AlertFindings findings) {
    boolean seenHere = Problem.fromMessage(alert.getProblem()).isSeenByAll();
    return findings.has(AlertTracker.idOf(alert))
        || policy
            .rule(alert.getRule())
            .filter(rule -> findings.isUnknown(rule, alert, seenHere))
            .isPresent();
  }
}
