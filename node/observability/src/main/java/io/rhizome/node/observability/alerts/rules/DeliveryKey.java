// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts.rules;

import io.rhizome.mesh.v1.AlertDelivery;

/** One alert at one receiver. */
public record DeliveryKey(String receiver, long alertId) {
  public static DeliveryKey of(AlertDelivery delivery) {
    return new DeliveryKey(delivery.getReceiver(), delivery.getAlertId());
  }
}
