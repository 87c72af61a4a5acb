// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.v1.ActionPreview;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.NodeInfo;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ActionEffectsTest {
  private static final String LOST = "No node will serve solo version 1. Its requests will fail.";

  private static NodeInfo.Builder holder(String name, long version, String state) {
    return NodeInfo.newBuilder()
        .setNodeId(name)
        .setStatus("ALIVE")
        .addModels(ModelHeld.newBuilder().setName("solo").setVersion(version).setState(state));
  }

  /** Returns the effects on a node that has version 1 loaded. */
  private static ActionEffects beside(NodeInfo.Builder... others) {
    NodeInfo node = holder("a", 1, "READY").build();
    List<NodeInfo> all =
        Stream.concat(Stream.of(node), Stream.of(others).map(NodeInfo.Builder::build)).toList();
    return new ActionEffects(node, all, model -> List.of());
  }

  @Test
  void aPauseIsHarmlessOnlyIfAnotherNodeServes() {
    assertThat(beside(holder("b", 1, "EVICTED")).ofPause().getWarningsList()).isEmpty();
    ActionEffects effects =
        beside(
            holder("b", 1, "STORED"),
            holder("c", 1, "READY").setStatus("DEAD"),
            holder("d", 1, "READY").putLabels("paused", "true"));
    assertThat(effects.ofPause().getWarningsList()).containsExactly(LOST);
  }

  @Test
  void aPausedNodeNamesTheModelsThatNoOtherServes() {
    NodeInfo node = holder("a", 1, "STORED").putLabels("paused", "true").build();
    List<NodeInfo> helped = List.of(node, holder("b", 2, "READY").build());

    assertThat(
            new ActionEffects(node, List.of(node), model -> List.of()).ofPaused().getWarningsList())
        .containsExactly("No other node serves solo. Its requests will fail.");
    assertThat(new ActionEffects(node, helped, model -> List.of()).ofPaused().getWarningsList())
        .isEmpty();
  }

  @Test
  void theUnloadOfTheLastPinnedCopyNamesTheCopiesThatFollowIt() {
    ActionEffects effects = beside(holder("b", 1, "EVICTED"), holder("c", 1, "READY"));
    assertThat(effects.ofUnload("solo", 1, List.of()).getWarningsList()).isEmpty();
    ActionPreview preview = effects.ofUnload("solo", 1, List.of(1L));
    assertThat(preview.getWarnings(0)).contains("its copies on c, b");
    assertThat(preview.getWarnings(1)).isEqualTo(LOST);
    assertThat(preview.getKeeperId()).isEqualTo("c");
  }

  @Test
  void anotherVersionKeepsTheNameAlive() {
    assertThat(beside(holder("b", 2, "READY")).ofUnload("solo", 1, List.of()).getWarningsList())
        .containsExactly("No node will serve solo version 1. Requests for that version will fail.");
  }

  @Test
  void aDeletionWarnsOnlyOfTheLastFilesOfTheVersionThatItDeletes() {
    NodeInfo node = holder("a", 1, "STORED").build();
    List<NodeInfo> all = List.of(node, holder("b", 2, "READY").build());
    ActionEffects effects = new ActionEffects(node, all, model -> List.of());

    assertThat(effects.ofDelete(List.of("solo"), 0).getWarningsList())
        .containsExactly("No other node has the files of solo version 1.");
    assertThat(effects.ofDelete(List.of("solo"), 2).getWarningsList()).isEmpty();
    assertThat(beside().ofDelete(List.of("solo"), 0).getWarningsList()).isEmpty();
  }

  @Test
  void aDeletionWarnsIfOnlyNodesThatAreAwayKeepTheFiles() {
    NodeInfo node = holder("a", 1, "STORED").build();
    List<NodeInfo> all = List.of(node, holder("b", 1, "STORED").setStatus("DEAD").build());
    ActionEffects effects = new ActionEffects(node, all, model -> List.of());

    assertThat(effects.ofDelete(List.of("solo"), 0).getWarningsList())
        .containsExactly("Only nodes that are away have other copies of solo version 1.");
  }

  @Test
  void aRemovalNamesTheFilesThatOnlyTheNodeHas() {
    assertThat(beside(holder("b", 1, "STORED")).ofRemoval().getWarningsList())
        .containsExactly(LOST);
    assertThat(beside().ofRemoval().getWarnings(1))
        .startsWith("No other node has the files of solo version 1.");
  }
}
