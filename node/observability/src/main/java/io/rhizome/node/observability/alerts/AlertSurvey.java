// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.AlertDelivery;
import io.rhizome.mesh.v1.AlertState;
import io.rhizome.mesh.v1.TrackedAlert;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.observability.alerts.rules.AlertPolicy;
import io.rhizome.node.observability.alerts.rules.AlertReceiver;
import io.rhizome.node.observability.alerts.rules.AlertTracker;
import io.rhizome.node.observability.alerts.rules.DeliveryKey;
import io.rhizome.node.observability.alerts.rules.DeliveryLog;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.v1.AlertInfo;
import io.rhizome.v1.ListAlertsResponse;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Lists the open alerts of the mesh, from the states of all regions' owners. */
final class AlertSurvey {
  private AlertSurvey() {}

  static CompletableFuture<ListAlertsResponse> list(
      AlertPolicy policy,
      ReportOwners owners,
      Function<NodeId, CompletableFuture<AlertState>> ask,
      long nowMillis) {
    Map<ReportingNode, CompletableFuture<AlertState>> answers = new LinkedHashMap<>();
    if (!policy.rules().isEmpty()) {
      owners
          .regions()
          .forEach(region ->
              owners.ofRegion(region).forEach(owner -> answers.put(owner, ask.apply(owner.id()))));
    }
    return CompletableFuture.allOf(answers.values().toArray(CompletableFuture<?>[]::new))
        .handle((done, someFailed) -> merge(policy, answers, nowMillis));
  }

  private static ListAlertsResponse merge(
      AlertPolicy policy,
      Map<ReportingNode, CompletableFuture<AlertState>> answers,
      long nowMillis) {
    ListAlertsResponse.Builder list =
        ListAlertsResponse.newBuilder().addAllSilences(policy.silencesAt(nowMillis));
    policy.receivers().forEach(receiver -> list.addReceivers(receiver.name()));
    AlertState.Builder all = AlertState.newBuilder();
    answers.forEach((owner, answer) -> {
      if (answer.isCompletedExceptionally()) {
        list.addMissing(owner.name());
      } else {
        all.mergeFrom(answer.join());
      }
    });
    List<AlertDelivery> told =
        all.getDeliveriesList().stream()
            .collect(
                Collectors.toMap(
                    DeliveryKey::of, delivery -> delivery, DeliveryLog::later, LinkedHashMap::new))
            .values()
            .stream()
            .filter(delivery -> !delivery.getResolved())
            .toList();
    Set<Long> listed = new HashSet<>();
    Comparator<AlertInfo> firingFirst =
        Comparator.comparing((AlertInfo alert) -> !alert.getFiring())
            .thenComparing(
                alert -> Severity.parse(alert.getProblem().getSeverity()),
                Comparator.reverseOrder());
    for (AlertInfo alert :
        all.getAlertsList().stream()
            .map(TrackedAlert::getAlert)
            .sorted(firingFirst.thenComparingLong(AlertInfo::getSinceMillis))
            .toList()) {
      long id = AlertTracker.idOf(alert);
      if (listed.add(id)) {
        AlertInfo.Builder row = alert.toBuilder().setFullName(AlertPolicy.fullNameOf(alert));
        policy
            .silenceOf(alert, nowMillis)
            .ifPresent(silence -> row.setSilencedBy(silence.getName()));
        policy.receiversOf(alert).stream().map(AlertReceiver::name).forEach(row::addReceivers);
        told.stream()
            .filter(delivery -> delivery.getAlertId() == id)
            .map(AlertDelivery::getReceiver)
            .forEach(row::addDeliveredTo);
        list.addAlerts(row);
      }
    }
    return list.build();
  }
}
