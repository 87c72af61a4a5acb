// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.AlertDelivery;
import io.rhizome.mesh.v1.AlertNotice;
import io.rhizome.mesh.v1.AlertState;
import io.rhizome.mesh.v1.GetAlertStateRequest;
import io.rhizome.node.observability.alerts.rules.AlertOwners;
import io.rhizome.node.observability.alerts.rules.AlertTracker;
import io.rhizome.node.observability.alerts.rules.DeliveryLog;
import io.rhizome.v1.AlertInfo;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Exchanges deliveries with other nodes. A node asks the other owners before it sends. Afterwards
 * it tells the alert's heirs, who resolve the alert if the node is gone by then. Thread-safe.
 */
final class DeliveryExchange {
  private static final int MAX_IN_CALL = 100;

  /** A silent node is left alone for this long, so that it does not delay each waiting notice. */
  private static final long RETRY_MILLIS = 20_000;

  /**
   * A node that misses a resolution holds back the next firing until a notice is due again, which
   * is after four hours.
   */
  private static final long RESOLUTION_MILLIS = 4 * 3_600_000;

  private final NodeId self;
  private final DeliveryLog log;
  private final BiFunction<NodeId, GetAlertStateRequest, CompletableFuture<AlertState>> peers;

  /** The nodes that have each delivery that is worth passing on. */
  private final Map<AlertDelivery, Set<NodeId>> holders = new HashMap<>();

  /** The start of the last recall or sharing with each node that has not answered it. */
  private final Map<NodeId, Long> calledMillis = new HashMap<>();

  /** The time of the last question to each node that left it unanswered. */
  private final Map<NodeId, Long> silentMillis = new ConcurrentHashMap<>();

  private final Set<NodeId> recalledFrom = new HashSet<>();

  DeliveryExchange(
      NodeId self,
      DeliveryLog log,
      BiFunction<NodeId, GetAlertStateRequest, CompletableFuture<AlertState>> peers) {
    this.self = self;
    this.log = log;
    this.peers = peers;
  }

  /**
   * Learns which of these alerts the other owners have delivered. A silent one has none. Blocks.
   */
  void ask(AlertOwners owners, List<AlertNotice> notices, long nowMillis) {
    silentMillis.values().removeIf(asked -> Math.abs(nowMillis - asked) >= RETRY_MILLIS);
    List<AlertInfo> asked = notices.stream().map(AlertNotice::getAlert).toList();
    GetAlertStateRequest request =
        GetAlertStateRequest.newBuilder()
            .addAllDeliveriesOf(asked.stream().map(AlertTracker::idOf).toList())
            .build();
    asked.stream()
        .flatMap(alert -> owners.senders(self, alert))
        .distinct()
        .filter(peer -> !peer.equals(self) && !silentMillis.containsKey(peer))
        .map(peer ->
            peers
                .apply(peer, request)
                .exceptionally(error -> {
                  silentMillis.put(peer, nowMillis);
                  return AlertState.getDefaultInstance();
                }))
        .toList()
        .forEach(answer -> log.merge(answer.join().getDeliveriesList()));
  }

  /**
   * Asks each heir once for its deliveries, among which may be some that this node has forgotten:
   * its state may be lost, or may be old because the disk took no writes. Only an owner or heir
   * asks, because other nodes have seldom sent anything.
   */
  synchronized void recall(AlertOwners owners, long nowMillis) {
    for (NodeId heir : owners.otherHeirs(self).toList()) {
      if (!recalledFrom.contains(heir) && calledMillis.putIfAbsent(heir, nowMillis) == null) {
        var _ =
            peers
                .apply(heir, GetAlertStateRequest.getDefaultInstance())
                .thenAccept(known -> onRecalled(heir, known));
      }
    }
  }

  private synchronized void onRecalled(NodeId heir, AlertState known) {
    recalledFrom.add(heir);
    onShared(heir, List.of(), known);
  }

  /** Passes the deliveries of this node and of absent ones to the heirs that lack them. */
  void share(AlertOwners owners, long nowMillis) {
    beginCalls(owners, nowMillis)
        .forEach((peer, deliveries) -> {
          GetAlertStateRequest request =
              GetAlertStateRequest.newBuilder()
                  .addAllShared(deliveries)
                  .addAllDeliveriesOf(deliveries.stream().map(AlertDelivery::getAlertId).toList())
                  .build();
          var _ = peers.apply(peer, request).thenAccept(known -> onShared(peer, deliveries, known));
        });
  }

  private synchronized Map<NodeId, List<AlertDelivery>> beginCalls(
      AlertOwners owners, long nowMillis) {
    List<AlertDelivery> current =
        log.entries().stream()
            .filter(last -> log.isOwn(last) || DeliveryLog.lacksSender(last, owners::isPresent))
            .filter(last ->
                !last.getResolved() || nowMillis - last.getTakenMillis() < RESOLUTION_MILLIS)
            .toList();
    holders.keySet().retainAll(new HashSet<>(current));
    calledMillis.values().removeIf(called -> Math.abs(nowMillis - called) >= RETRY_MILLIS);
    Map<NodeId, List<AlertDelivery>> calls = new HashMap<>();
    for (AlertDelivery delivery : current) {
      Set<NodeId> told = holders.computeIfAbsent(delivery, first -> new HashSet<>(Set.of(self)));
      Stream<NodeId> heirs =
          delivery.getResolved()
              ? owners.heirsOfResolution(delivery.getAlert())
              : owners.heirs(delivery.getAlert());
      heirs
          .filter(heir -> !told.contains(heir) && !calledMillis.containsKey(heir))
          .map(heir -> calls.computeIfAbsent(heir, first -> new ArrayList<>()))
          .filter(call -> call.size() < MAX_IN_CALL)
          .forEach(call -> call.add(delivery));
    }
    calls.keySet().forEach(peer -> calledMillis.put(peer, nowMillis));
    return calls;
  }

  private synchronized void onShared(NodeId peer, List<AlertDelivery> shared, AlertState known) {
    log.merge(known.getDeliveriesList());
    calledMillis.remove(peer);
    shared.stream().map(holders::get).filter(Objects::nonNull).forEach(told -> told.add(peer));
  }
}
