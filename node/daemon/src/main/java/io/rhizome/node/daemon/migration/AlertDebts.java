// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.migration;

import io.rhizome.mesh.v1.AlertDelivery;
import io.rhizome.mesh.v1.AlertState;
import io.rhizome.node.base.storage.NodeFiles;
import io.rhizome.node.observability.alerts.rules.DeliveryKey;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Lets the node owe a resolution for each firing notice that release 0.3 recorded. That release did
 * not note the sender, so each of them may be this node's.
 */
final class AlertDebts {
  private AlertDebts() {}

  static void add(StateDirectory found, StateDirectory state) {
    AlertState saved = fileIn(found).read().orElse(AlertState.getDefaultInstance());
    Set<DeliveryKey> owed =
        saved.getOwedList().stream().map(DeliveryKey::of).collect(Collectors.toSet());
    List<AlertDelivery> debts =
        saved.getDeliveriesList().stream()
            .filter(delivery -> !delivery.getResolved() && delivery.getSender().isEmpty())
            .filter(delivery -> !owed.contains(DeliveryKey.of(delivery)))
            .toList();
    if (!debts.isEmpty()) {
      fileIn(state).writeEventually(saved.toBuilder().addAllOwed(debts).build());
    }
  }

  private static StateFile<AlertState> fileIn(StateDirectory node) {
    return node.in("alerts")
        .file("state", StateFormat.fetched(NodeFiles.codecOf(AlertState.parser())));
  }
}
