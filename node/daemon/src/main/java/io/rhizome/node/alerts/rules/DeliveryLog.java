// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.alerts.rules;

import io.rhizome.mesh.v1.AlertDelivery;
import io.rhizome.mesh.v1.AlertNotice;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The last notice of each alert that each receiver took, from this node or another owner. It tells
 * whether a waiting notice is still news. In doubt it is: a duplicate is better than silence.
 * Thread-safe.
 */
public final class DeliveryLog {
  private static final int MAX_ENTRIES = 4_096;

  private record Key(String receiver, long alertId) {}

  /** In the order of their last change. */
  private final Map<Key, AlertDelivery> entries = new LinkedHashMap<>();

  /** Takes over deliveries, unless a later one of the same alert and receiver is known. */
  public synchronized void merge(List<AlertDelivery> deliveries) {
    for (AlertDelivery delivery : deliveries) {
      AlertDelivery known = entries.get(new Key(delivery.getReceiver(), delivery.getAlertId()));
      if (known == null || known.getTimeMillis() < delivery.getTimeMillis()) {
        put(delivery);
      }
    }
  }

  /** Records that a receiver has just taken a notice from this node. */
  public synchronized void record(AlertReceiver receiver, AlertNotice notice) {
    put(
        AlertDelivery.newBuilder()
            .setReceiver(receiver.name())
            .setAlertId(AlertTracker.idOf(notice.getAlert()))
            .setResolved(notice.getResolved())
            .setSinceMillis(notice.getAlert().getSinceMillis())
            .setTimeMillis(notice.getTimeMillis())
            .build());
  }

  private void put(AlertDelivery delivery) {
    Key key = new Key(delivery.getReceiver(), delivery.getAlertId());
    entries.remove(key);
    entries.put(key, delivery);
    if (entries.size() > MAX_ENTRIES) {
      entries.remove(entries.keySet().iterator().next());
    }
  }

  /** True if the receiver already knows what the notice says, or something later. */
  public synchronized boolean covers(AlertReceiver receiver, AlertNotice notice) {
    AlertDelivery last =
        entries.get(new Key(receiver.name(), AlertTracker.idOf(notice.getAlert())));
    if (last == null) {
      return false;
    }
    boolean endedSince =
        last.getResolved() && last.getTimeMillis() > notice.getAlert().getSinceMillis();
    if (notice.getResolved()) {
      return endedSince || last.getSinceMillis() > notice.getTimeMillis();
    }
    return last.getResolved()
        ? last.getTimeMillis() >= observedMillis(notice)
        : notice.getTimeMillis() - last.getTimeMillis() < receiver.repeatMillis();
  }

  private static long observedMillis(AlertNotice notice) {
    return notice.getObservedMillis() > 0 ? notice.getObservedMillis() : notice.getTimeMillis();
  }

  public synchronized List<AlertDelivery> entries() {
    return List.copyOf(entries.values());
  }
}
