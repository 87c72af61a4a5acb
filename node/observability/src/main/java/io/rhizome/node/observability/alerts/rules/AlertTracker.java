// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts.rules;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.AlertNotice;
import io.rhizome.mesh.v1.TrackedAlert;
import io.rhizome.node.base.problem.Observation;
import io.rhizome.node.base.problem.Observation.Source;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.observability.alerts.rules.AlertFindings.Finding;
import io.rhizome.scheduler.Rendezvous;
import io.rhizome.v1.AlertInfo;
import io.rhizome.v1.ProblemInfo;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The open alerts of one node, as a state machine. Not thread-safe.
 *
 * <pre>
 * none    -> pending   the condition holds, and this node is one of the alert's owners
 * pending -> none      the condition ends, or this node is no owner any more
 * pending -> firing    the condition has held for the rule's time: a notice for each receiver
 * firing  -> firing    a reminder is due, a silence has ended, a receiver is new, or another
 *                      owner has resolved the alert too early
 * firing  -> none      the condition has ended, or its rule: a notice for those that were told
 * </pre>
 *
 * <p>The node that has a problem measures how long it has held. If it does not, as for an
 * objective, the time from the first observation to the last one counts. A problem that held long
 * enough and ended between two reports fires once, and then resolves.
 *
 * <p>Both owners produce every notice; {@link DeliveryLog} keeps the second from sending it again.
 * A former owner follows its firing alerts to their end, because the new owners may never have seen
 * them. An alert that cannot be judged stays as it is. {@link OrphanedAlerts} ends the alerts that
 * no node follows any more.
 */
public final class AlertTracker {
  /** Each rank waits this much longer before it sends, as Alertmanager's members do. */
  static final long RANK_DELAY_MILLIS = 15_000;

  /** A condition must be gone for this long, so that a flapping one is a single alert. */
  static final long CLEAR_MILLIS = 15_000;

  /** The time that a restarted node takes to see its conditions again. */
  private static final long RESTART_MILLIS = 60_000;

  /** An alert's end is remembered for longer than a report is read. */
  private static final long REMEMBER_MILLIS = 600_000;

  /** The time between notices of an alert that holds although its receiver has a resolution. */
  private static final long REOPEN_MILLIS = 60_000;

  /** Enough for one alert of each node, as if one cause hits a whole fleet. */
  public static final int MAX_ALERTS = 8_192;

  /** The outcome of a round: the alerts that changed, and the notices for each receiver. */
  public record Changes(
      List<AlertInfo> fired, List<AlertInfo> resolved, Map<String, List<AlertNotice>> notices) {
    public boolean isEmpty() {
      return fired.isEmpty() && resolved.isEmpty() && notices.isEmpty();
    }
  }

  private final NodeId self;
  private final DeliveryLog deliveries;
  private final OrphanedAlerts orphans;
  private final Map<Long, TrackedAlert.Builder> alerts = new LinkedHashMap<>();

  /** The time at which each alert last resolved here. Earlier evidence does not raise it again. */
  private final Map<Long, Long> resolvedMillis = new HashMap<>();

  /** Creates a tracker with the firing alerts of the node's last run. */
  public AlertTracker(
      NodeId self, DeliveryLog deliveries, List<TrackedAlert> saved, long nowMillis) {
    this.self = self;
    this.deliveries = deliveries;
    orphans = new OrphanedAlerts(self);
    saved.stream()
        .filter(tracked -> tracked.getAlert().getFiring())
        .forEach(tracked ->
            alerts.put(
                idOf(tracked.getAlert()),
                tracked.toBuilder().setSeenMillis(nowMillis + RESTART_MILLIS)));
  }

  /** The identity of an alert, which is the same at all nodes. */
  public static long idOf(AlertInfo alert) {
    ProblemInfo problem = alert.getProblem();
    return Rendezvous.key(
        String.join(
            "\n",
            alert.getRule(),
            problem.getKind(),
            problem.getSubject(),
            problem.getSite(),
            problem.getSeverity()));
  }

  public List<TrackedAlert> alerts() {
    return alerts.values().stream().map(TrackedAlert.Builder::build).toList();
  }

  /**
   * Runs one round.
   *
   * @param backlogged tests whether notices wait for a receiver, which then gets no reminders
   */
  public Changes step(
      long nowMillis,
      AlertPolicy policy,
      AlertOwners owners,
      AlertFindings findings,
      Predicate<String> backlogged) {
    Changes changes = new Changes(new ArrayList<>(), new ArrayList<>(), new TreeMap<>());
    resolvedMillis.values().removeIf(at -> at > nowMillis || nowMillis - at > REMEMBER_MILLIS);
    pullBackFutureTimes(nowMillis);
    Map<Long, Long> heldMillis = track(nowMillis, policy, owners, findings);
    for (long id : List.copyOf(alerts.keySet())) {
      TrackedAlert.Builder tracked = Objects.requireNonNull(alerts.get(id));
      AlertInfo alert = tracked.getAlert();
      Optional<AlertRule> rule = policy.rule(alert.getRule());
      int rank = rank(owners, alert);
      AlertNotice.Builder notice =
          AlertNotice.newBuilder()
              .setTimeMillis(nowMillis)
              .setObservedMillis(tracked.getObservedMillis())
              .setDelayMillis(rank * RANK_DELAY_MILLIS);
      if (!alert.getFiring()) {
        Long held = heldMillis.get(id);
        if (held == null || rank >= AlertOwners.OWNERS) {
          alerts.remove(id);
        } else if (held >= rule.orElseThrow().forMillis()) {
          changes.fired().add(tracked.setAlert(alert.toBuilder().setFiring(true)).getAlert());
        }
      } else if (rule.isPresent()
          && !heldMillis.containsKey(id)
          && findings.isUnknown(rule.get(), alert, tracked.getSeenHere())) {
        tracked.setSeenMillis(Math.max(nowMillis, tracked.getSeenMillis()));
      } else if (rule.isEmpty() || nowMillis - tracked.getSeenMillis() >= CLEAR_MILLIS) {
        alerts.remove(id);
        resolvedMillis.put(id, nowMillis);
        changes.resolved().add(alert);
        tracked
            .getNotifiedMillisMap()
            .keySet()
            .forEach(receiver -> add(changes, receiver, notice.setAlert(alert).setResolved(true)));
        continue;
      }
      if (tracked.getAlert().getFiring() && policy.silenceOf(alert, nowMillis).isEmpty()) {
        notify(tracked, notice.setAlert(tracked.getAlert()), policy, backlogged, changes);
      }
    }
    orphans
        .step(
            nowMillis,
            policy,
            owners,
            findings,
            deliveries.unattended(owners::isPresent),
            open -> alerts.containsKey(open.getAlertId()) || backlogged.test(open.getReceiver()))
        .forEach((key, notice) -> add(changes, key.receiver(), notice.toBuilder()));
    return changes;
  }

  /** After the clock is set back, an alert must not wait until its old times come again. */
  private void pullBackFutureTimes(long nowMillis) {
    for (TrackedAlert.Builder tracked : alerts.values()) {
      tracked.setSeenMillis(Math.min(tracked.getSeenMillis(), nowMillis + RESTART_MILLIS));
      if (!tracked.getAlert().getFiring()
          && tracked.getAlert().getSinceMillis() - nowMillis > REMEMBER_MILLIS) {
        tracked.setAlert(tracked.getAlert().toBuilder().setSinceMillis(nowMillis));
      }
    }
  }

  private int rank(AlertOwners owners, AlertInfo alert) {
    return AlertRule.isOfEvent(alert) ? 0 : owners.rank(self, alert);
  }

  /** Adds and refreshes the alerts whose conditions hold. Returns how long each has held. */
  private Map<Long, Long> track(
      long nowMillis, AlertPolicy policy, AlertOwners owners, AlertFindings findings) {
    Map<Long, Long> heldMillis = new HashMap<>();
    for (Finding finding : findings.found()) {
      long id = idOf(finding.alert());
      Observation seen = finding.evidence();
      long measuredMillis = Objects.requireNonNullElse(seen.heldMillis(), 0L);
      long lastEndMillis = resolvedMillis.getOrDefault(id, 0L);
      TrackedAlert.Builder tracked = alerts.get(id);
      if (seen.seenMillis() <= lastEndMillis
          || (seen.source() == Source.ENDED && !raisesLate(finding, tracked, policy))) {
        continue;
      }
      if (tracked == null) {
        if (alerts.size() >= MAX_ALERTS || rank(owners, finding.alert()) >= AlertOwners.OWNERS) {
          continue;
        }
        tracked =
            TrackedAlert.newBuilder()
                .setAlert(finding.alert().toBuilder().setSinceMillis(seen.seenMillis()));
        alerts.put(id, tracked);
      }
      if (!heldMillis.containsKey(id)) {
        AlertInfo.Builder alert =
            tracked.getAlert().toBuilder().setProblem(finding.alert().getProblem());
        if (!alert.getFiring() && seen.heldMillis() != null) {
          alert.setSinceMillis(Math.max(lastEndMillis, seen.seenMillis() - measuredMillis));
        }
        tracked
            .setAlert(alert)
            .setSeenMillis(nowMillis)
            .setObservedMillis(seen.seenMillis())
            .setSeenHere(seen.source() == Source.OWN_VIEW);
      }
      long observedMillis = seen.seenMillis() - tracked.getAlert().getSinceMillis();
      heldMillis.merge(id, seen.heldMillis() == null ? observedMillis : measuredMillis, Math::max);
    }
    return heldMillis;
  }

  /** True if a problem that has ended held long enough, and its alert does not fire yet. */
  private static boolean raisesLate(
      Finding ended, TrackedAlert.@Nullable Builder tracked, AlertPolicy policy) {
    Long heldMillis = ended.evidence().heldMillis();
    return heldMillis != null
        && heldMillis >= policy.rule(ended.alert().getRule()).orElseThrow().forMillis()
        && (tracked == null || !tracked.getAlert().getFiring());
  }

  private void notify(
      TrackedAlert.Builder tracked,
      AlertNotice.Builder notice,
      AlertPolicy policy,
      Predicate<String> backlogged,
      Changes changes) {
    ProblemInfo problem = tracked.getAlert().getProblem();
    for (AlertReceiver receiver : policy.receiversOf(tracked.getAlert())) {
      String name = receiver.name();
      Long last = tracked.getNotifiedMillisMap().get(name);
      DeliveryKey key = new DeliveryKey(name, idOf(tracked.getAlert()));
      long pauseMillis =
          deliveries.saysEndedBefore(key, notice.getObservedMillis() - CLEAR_MILLIS)
              ? REOPEN_MILLIS
              : receiver.repeatMillis();
      boolean due =
          last == null
              || (Math.abs(notice.getTimeMillis() - last) >= pauseMillis && !backlogged.test(name));
      boolean aboutItself =
          problem.getKind().equals(ProblemKind.RECEIVER_FAILING.label())
              && problem.getSubject().equals(name);
      if (due && !aboutItself) {
        tracked.putNotifiedMillis(name, notice.getTimeMillis());
        add(changes, name, notice);
      }
    }
  }

  private static void add(Changes changes, String receiver, AlertNotice.Builder notice) {
    changes.notices().computeIfAbsent(receiver, name -> new ArrayList<>()).add(notice.build());
  }
}
