// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts.rules;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.google.protobuf.ByteString;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.AlertNotice;
import io.rhizome.mesh.v1.AlertState;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DeliveryLogTest {
  @Test
  void reportsAProblemBeforeItForgetsADebt() {
    assertThat(logOf(13_000, false).limitProblem()).isEmpty();
    assertThat(logOf(14_000, true).limitProblem()).isEmpty();
    assertThat(logOf(14_000, false).limitProblem().orElseThrow().summary())
        .startsWith("14000 of at most 16384");
  }

  @Test
  void resolvesAnAlertThatAnotherNodeRaisedUnderAClockThatWasAhead() {
    long nowMillis = 1_800_000_000_000L;
    AlertReceiver pager =
        AlertReceiver.of(
            "pager", JsonNodeFactory.instance.objectNode().put("url", "http://127.0.0.1/"));
    AlertNotice.Builder notice = AlertNotice.newBuilder().setTimeMillis(nowMillis);
    notice.getAlertBuilder().setSinceMillis(nowMillis + Duration.ofDays(30).toMillis());
    DeliveryLog sender =
        new DeliveryLog(NodeId.ofPublicKey(new byte[1]), AlertState.getDefaultInstance());
    sender.begin(pager, List.of(notice.build())).onTaken(nowMillis);
    DeliveryLog heir = logOf(0, false);
    heir.merge(sender.entries());

    notice.setResolved(true);
    assertThat(heir.covers(pager, notice.setTimeMillis(nowMillis + 1).build(), nowMillis + 1))
        .isFalse();
    assertThat(heir.covers(pager, notice.setTimeMillis(nowMillis - 1).build(), nowMillis + 1))
        .as("the end of an earlier alert")
        .isTrue();
  }

  private static DeliveryLog logOf(int deliveries, boolean resolved) {
    AlertState.Builder saved = AlertState.newBuilder();
    for (int i = 0; i < deliveries; i++) {
      saved
          .addDeliveriesBuilder()
          .setReceiver("receiver-" + i)
          .setResolved(resolved)
          .setSender(ByteString.copyFrom(new byte[NodeId.BYTES]));
    }
    return new DeliveryLog(NodeId.of(new byte[NodeId.BYTES]), saved.build());
  }
}
