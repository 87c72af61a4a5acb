// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts.rules;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.AlertDelivery;
import io.rhizome.mesh.v1.AlertNotice;
import io.rhizome.mesh.v1.AlertState;
import io.rhizome.node.base.problem.GrowthLimit;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.v1.AlertInfo;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The last notice of each alert that each receiver took, from this node or another owner. It tells
 * whether a waiting notice is still news. In doubt it is: a duplicate is better than silence.
 * Thread-safe.
 *
 * <p>A node that delivers a firing notice owes the resolution. The debt ends when the node delivers
 * it, or when another node that knew of that very notice delivers the next one. No comparison of
 * clocks ends a debt.
 */
public final class DeliveryLog {
  /** Clocks that differ by more are a problem of their own. */
  private static final long CLOCK_TOLERANCE_MILLIS = 120_000;

  /** Enough for two receivers of each open alert. */
  private static final int MAX_ENTRIES = 2 * AlertTracker.MAX_ALERTS;

  private static final GrowthLimit OWED =
      new GrowthLimit(
          ProblemKind.NODE_LIMIT_NEAR,
          "notices of open alerts",
          MAX_ENTRIES,
          "beyond that, a receiver may get a notice twice or miss a resolution; use fewer receivers, or divide the sites among more regions");

  private final ByteString self;

  /** Both maps are in the order of their last change. */
  private final Map<DeliveryKey, AlertDelivery> entries = new LinkedHashMap<>();

  private final Map<DeliveryKey, AlertDelivery> owed = new LinkedHashMap<>();

  /** Creates the log of a node, with the state of its last run. */
  public DeliveryLog(NodeId self, AlertState saved) {
    this.self = ByteString.copyFrom(self.bytes());
    merge(saved.getDeliveriesList());
    saved.getOwedList().forEach(delivery -> put(owed, delivery));
  }

  /** Returns the later one of two deliveries of the same alert and receiver. */
  public static AlertDelivery later(AlertDelivery known, AlertDelivery other) {
    return takenMillis(known) < takenMillis(other) ? other : known;
  }

  private static long takenMillis(AlertDelivery delivery) {
    return delivery.getTakenMillis() > 0 ? delivery.getTakenMillis() : delivery.getTimeMillis();
  }

  /**
   * Takes over deliveries, unless a later one of the same alert and receiver is known. A node that
   * has lost its state thus learns of its debts again.
   */
  public synchronized void merge(List<AlertDelivery> deliveries) {
    for (AlertDelivery delivery : deliveries) {
      DeliveryKey key = DeliveryKey.of(delivery);
      AlertDelivery known = entries.get(key);
      if (known == null || takenMillis(known) < takenMillis(delivery)) {
        put(entries, delivery);
        if (isOwn(delivery) && !delivery.getResolved()) {
          put(owed, delivery);
        }
      }
      AlertDelivery debt = owed.get(key);
      if (debt != null && !isOwn(delivery) && follows(delivery, debt)) {
        owed.remove(key);
      }
    }
  }

  /** No other node knows of a notice that this node began to send and did not record as taken. */
  private boolean follows(AlertDelivery next, AlertDelivery debt) {
    boolean unfinished = isOwn(debt) && debt.getTakenMillis() == 0;
    return !unfinished && next.getAfterMillis() == takenMillis(debt);
  }

  /** The sending of one message. */
  public final class Attempt {
    private final List<AlertDelivery> deliveries = new ArrayList<>();
    private final List<DeliveryKey> newDebts = new ArrayList<>();

    private Attempt() {}

    /** True if the log must be saved before the message leaves, in case the node crashes. */
    public boolean addsDebts() {
      return !newDebts.isEmpty();
    }

    /** Records that the receiver has just taken the message. */
    public void onTaken(long nowMillis) {
      synchronized (DeliveryLog.this) {
        for (AlertDelivery sent : deliveries) {
          long knownMillis = takenMillis(entries.getOrDefault(DeliveryKey.of(sent), sent));
          AlertDelivery taken =
              sent.toBuilder().setTakenMillis(Math.max(nowMillis, knownMillis + 1)).build();
          put(entries, taken);
          if (taken.getResolved()) {
            owed.remove(DeliveryKey.of(taken));
          } else {
            put(owed, taken);
          }
        }
      }
    }

    /** Records that the receiver has not taken the message. */
    public void onFailed() {
      synchronized (DeliveryLog.this) {
        newDebts.forEach(owed::remove);
      }
    }
  }

  /** Notes that notices are about to leave. Firing ones count as owed until the attempt fails. */
  public synchronized Attempt begin(AlertReceiver receiver, List<AlertNotice> notices) {
    Attempt attempt = new Attempt();
    for (AlertNotice notice : notices) {
      DeliveryKey key = keyOf(receiver, notice);
      AlertDelivery known = entries.get(key);
      AlertDelivery delivery =
          AlertDelivery.newBuilder()
              .setReceiver(key.receiver())
              .setAlertId(key.alertId())
              .setResolved(notice.getResolved())
              .setSinceMillis(notice.getAlert().getSinceMillis())
              .setTimeMillis(notice.getTimeMillis())
              .setAfterMillis(known == null ? 0 : takenMillis(known))
              .setSender(self)
              .setAlert(notice.getResolved() ? regionOnly(notice.getAlert()) : notice.getAlert())
              .build();
      attempt.deliveries.add(delivery);
      if (!notice.getResolved() && !owed.containsKey(key)) {
        put(owed, delivery);
        attempt.newDebts.add(key);
      }
    }
    return attempt;
  }

  private static AlertInfo regionOnly(AlertInfo alert) {
    return alert.toBuilder().clearRule().clearProblem().build();
  }

  private static DeliveryKey keyOf(AlertReceiver receiver, AlertNotice notice) {
    return new DeliveryKey(receiver.name(), AlertTracker.idOf(notice.getAlert()));
  }

  private static void put(Map<DeliveryKey, AlertDelivery> map, AlertDelivery delivery) {
    map.remove(DeliveryKey.of(delivery));
    map.put(DeliveryKey.of(delivery), delivery);
    if (map.size() > MAX_ENTRIES) {
      map.remove(map.keySet().iterator().next());
    }
  }

  /** True if the receiver already knows what the notice says, or something later. */
  public synchronized boolean covers(AlertReceiver receiver, AlertNotice notice, long nowMillis) {
    DeliveryKey key = keyOf(receiver, notice);
    AlertDelivery last = entries.get(key);
    if (last == null) {
      return false;
    }
    // A time in the future comes from a wrong clock, and would silence the alert until then.
    if (last.getTimeMillis() - nowMillis > CLOCK_TOLERANCE_MILLIS
        && (isOwn(last) || last.getResolved() != notice.getResolved())) {
      return false;
    }
    if (notice.getResolved()) {
      // If an alert's start is later than its notice, the clock was wrong at the start.
      long sinceMillis = Math.min(last.getSinceMillis(), last.getTimeMillis());
      return last.getResolved()
          ? !owed.containsKey(key) && last.getTimeMillis() > notice.getAlert().getSinceMillis()
          : !isOwn(last) && sinceMillis > notice.getTimeMillis();
    }
    long observedMillis =
        notice.getObservedMillis() > 0 ? notice.getObservedMillis() : notice.getTimeMillis();
    return last.getResolved()
        ? last.getTimeMillis() >= observedMillis
        : notice.getTimeMillis() - last.getTimeMillis() < receiver.repeatMillis();
  }

  /** True if the receiver's last notice says that the alert had ended before that time. */
  synchronized boolean saysEndedBefore(DeliveryKey key, long millis) {
    AlertDelivery last = entries.get(key);
    return last != null && last.getResolved() && last.getTimeMillis() < millis;
  }

  public boolean isOwn(AlertDelivery delivery) {
    return delivery.getSender().equals(self);
  }

  /** True if the sender of a delivery is known, and does not pass the test. */
  public static boolean lacksSender(AlertDelivery delivery, Predicate<NodeId> present) {
    return delivery.getSender().size() == NodeId.BYTES
        && !present.test(NodeId.of(delivery.getSender().toByteArray()));
  }

  /** The firing notices whose resolution no other node that is present owes. */
  public synchronized List<AlertDelivery> unattended(Predicate<NodeId> present) {
    Map<DeliveryKey, AlertDelivery> open = new LinkedHashMap<>(owed);
    entries.forEach((key, last) -> {
      if (!last.getResolved() && lacksSender(last, present)) {
        open.putIfAbsent(key, last);
      } else if (!last.getResolved() && !isOwn(last)) {
        open.remove(key);
      }
    });
    return open.values().stream().filter(AlertDelivery::hasAlert).toList();
  }

  /** True if this node owes a resolution that it can still deliver. */
  public synchronized boolean hasDebts(AlertPolicy policy) {
    return owed.values().stream()
        .anyMatch(debt -> debt.hasAlert() && policy.receiver(debt.getReceiver()).isPresent());
  }

  /** Returns a problem if the log will soon forget debts. */
  public synchronized Optional<Problem> limitProblem() {
    return OWED.checkOwn("alerts", owed.size());
  }

  public synchronized List<AlertDelivery> entries() {
    return List.copyOf(entries.values());
  }

  /** The part of a node's state that the log needs after a restart. */
  public synchronized AlertState toSave() {
    return AlertState.newBuilder()
        .addAllDeliveries(entries.values())
        .addAllOwed(owed.values())
        .build();
  }
}
