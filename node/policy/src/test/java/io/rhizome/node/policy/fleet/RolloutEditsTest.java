// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.fleet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.policy.resources.ResourceDocument;
import io.rhizome.v1.RolloutInfo;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RolloutEditsTest {
  private static final String STORED = "Rollout m from: 1, to: 2, percent: 5, approvedWave: 2";

  private final ObjectNode fields = JsonNodeFactory.instance.objectNode();

  private static RolloutEdits edits(String stored, String phase, int unapprovedWave) {
    return new RolloutEdits(
        "m",
        TestFleet.policy(stored),
        List.of(
            RolloutInfo.newBuilder()
                .setModel("m")
                .setFromVersion(1)
                .setToVersion(2)
                .setPhase(phase)
                .setUnapprovedWave(unapprovedWave)
                .build()));
  }

  private static void assertSpec(ResourceDocument document, String spec) {
    assertThat(document.body()).isEqualTo(TestFleet.documents("Rollout m " + spec).get(0).body());
  }

  @Test
  void startsFromTheCurrentVersionToTheNextUntriedOne() {
    assertSpec(edits("", "", 0).start(fields, TestFleet.NODES, 0), "from: 1, to: 2, compare: {}");
    assertSpec(
        edits("", "", 0).start(fields, TestFleet.NODES.subList(0, 1), 0),
        "from: 1, to: 2, compare: {}");
    assertSpec(
        edits(STORED, "COMPLETED", 0).start(fields, TestFleet.NODES, 0),
        "from: 2, to: 3, percent: 5, compare: {}");
    assertSpec(
        edits(STORED, "REVERTED", 0).start(fields, TestFleet.NODES, 0),
        "from: 1, to: 3, percent: 5, compare: {}");
  }

  @Test
  void startsFromTheVersionThatTheNameHasWhateverItsCopies() {
    assertSpec(
        edits("", "", 0).start(fields.put("to", 9), TestFleet.NODES, 7),
        "to: 9, from: 7, compare: {}");
  }

  @Test
  void switchesAtOnceOnlyToAVersionThatANodeHas() {
    fields.put("verdict", "complete");

    assertSpec(
        edits("", "", 0).start(fields, TestFleet.NODES, 1),
        "from: 1, to: 2, verdict: complete, compare: {}");
    assertThatThrownBy(() -> edits("", "", 0).start(fields, TestFleet.NODES, 3))
        .hasMessageContainingAll("version 4 of 'm', which no node has", "push it first");
  }

  @Test
  void retriesARevertedVersionAsAnotherAttempt() {
    assertSpec(
        edits(STORED, "REVERTED", 0)
            .start(fields.put("to", 2).putNull("compare"), TestFleet.NODES, 0),
        "from: 1, to: 2, percent: 5, attempt: 2");
  }

  @Test
  void approvesTheWaveThatWaitsAndGivesVerdicts() {
    assertSpec(
        edits(STORED, "RUNNING", 3).approve(), "from: 1, to: 2, percent: 5, approvedWave: 3");
    assertThat(edits(STORED, "RUNNING", 0).complete(TestFleet.NODES).body())
        .contains("\"verdict\":\"complete\"");
    assertThat(edits(STORED, "COMPLETED", 0).revert().body()).contains("\"verdict\":\"revert\"");
  }

  @Test
  void refusesStepsThatAreNotPossible() {
    assertThatThrownBy(() -> edits(STORED, "RUNNING", 0).start(fields, TestFleet.NODES, 0))
        .hasMessageContaining("is running");
    assertThatThrownBy(() -> edits(STORED, "RUNNING", 0).approve()).hasMessageContaining("no wave");
    assertThatThrownBy(() -> edits("Rollout m from: 1, to: 9", "", 0).complete(TestFleet.NODES))
        .hasMessageContainingAll("no node has version 9", "push it first");
    assertThatThrownBy(() -> edits("", "", 0).revert()).hasMessageContaining("has no rollout");
    assertThatThrownBy(() -> edits("", "", 0).start(fields, List.of(), 0))
        .hasMessageContaining("no node has a model 'm'");
    assertThatThrownBy(() -> edits("", "", 0).start(fields.put("percent", 100), TestFleet.NODES, 0))
        .hasMessageContaining("spec.percent");
  }
}
