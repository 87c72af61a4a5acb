// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.PlacementReport;
import io.rhizome.scheduler.placement.LoadHistory;
import io.rhizome.scheduler.placement.ModelProfile;
import io.rhizome.scheduler.placement.Move;
import io.rhizome.scheduler.placement.NodeReport;
import io.rhizome.scheduler.placement.NodeResources;
import io.rhizome.scheduler.placement.Replica;
import io.rhizome.scheduler.placement.VersionKey;
import io.rhizome.scheduler.placement.protocol.ShardOwner;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PlacementMessagesTest {
  private static final VersionKey KEY = new VersionKey("m", 2);
  private static final ModelProfile PROFILE = new ModelProfile("onnx", 3, 4, true);
  private static final NodeReport REPORT =
      NodeReport.of(
          new NodeResources(1, 2, 3, 4, 5, 6, List.of("onnx"), 7, 8),
          true,
          List.of(new Replica(KEY, Replica.State.EVICTED, true, PROFILE, 0.5, 1.5, "no memory")),
          Map.of(KEY, 9.0));

  @Test
  void keepsAllFields() {
    Move move =
        new Move(
            Move.Action.STORE,
            KEY,
            NodeId.of(new byte[NodeId.BYTES]),
            Move.Reason.SPREAD,
            PROFILE,
            true,
            7);
    List<LoadHistory.Attempt> attempts =
        List.of(new LoadHistory.Attempt(KEY, move.node(), 3, true));
    NodeReport report = REPORT.withHistory(new LoadHistory(4, attempts));
    ShardOwner.Answer answer = new ShardOwner.Answer(List.of(move), attempts, true);
    assertThat(PlacementMessages.decode(PlacementMessages.encode(report))).isEqualTo(report);
    assertThat(PlacementMessages.decode(PlacementMessages.encode(answer), move.node()))
        .isEqualTo(answer);
  }

  @Test
  void sendsFetchesApartFromTheOtherIntents() {
    NodeId node = NodeId.of(new byte[NodeId.BYTES]);
    Move fetch = new Move(Move.Action.FETCH, KEY, node, Move.Reason.SPREAD, PROFILE, false, 0);
    ShardOwner.Answer answer = new ShardOwner.Answer(List.of(fetch), List.of(), false);

    assertThat(PlacementMessages.encode(answer).getIntentsList()).isEmpty();
    assertThat(PlacementMessages.decode(PlacementMessages.encode(answer), node)).isEqualTo(answer);
  }

  @Test
  void refusesInvalidAndOversizedReports() {
    PlacementReport valid = PlacementMessages.encode(REPORT);
    assertThatThrownBy(
            () -> PlacementMessages.decode(valid.toBuilder().setBusyCores(Double.NaN).build()))
        .hasMessageContaining("busy_cores");
    assertThatThrownBy(() ->
            PlacementMessages.decode(
                valid.toBuilder()
                    .addAllReplicas(Collections.nCopies(1_024, valid.getReplicas(0)))
                    .build()))
        .hasMessageContaining("replicas");
  }
}
