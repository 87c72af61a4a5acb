// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.alerts.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.AlertState;
import org.junit.jupiter.api.Test;

final class DeliveryLogTest {
  @Test
  void reportsAProblemBeforeItForgetsADebt() {
    assertThat(logOf(13_000, false).limitProblem()).isEmpty();
    assertThat(logOf(14_000, true).limitProblem()).isEmpty();
    assertThat(logOf(14_000, false).limitProblem().orElseThrow().summary())
        .startsWith("14000 of at most 16384");
  }

  private static DeliveryLog logOf(int deliveries, boolean resolved) {
    AlertState.Builder saved = AlertState.newBuilder();
    for (int i = 0; i < deliveries; i++) {
      saved.addDeliveriesBuilder().setReceiver("receiver-" + i).setResolved(resolved);
    }
    return new DeliveryLog(NodeId.of(new byte[NodeId.BYTES]), saved.build());
  }
}
