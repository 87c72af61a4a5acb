// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.weights;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.members.ModelOrigin;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.models.decisions.DecisionRegister;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class WeightsKeeperTest {
  private static final Weights OLD = new Weights(Weights.Source.OLLAMA, "1".repeat(16));
  private static final Weights NEW = new Weights(Weights.Source.OLLAMA, "0".repeat(16));

  @Test
  void aNameThatRelease06SharedGoesToTheWeightsThatMadeItsEmbeddings() {
    DecisionRegister register = new DecisionRegister(List.of(), change -> {});
    ModelOrigin older = new ModelOrigin(OLD, 100, "");
    ModelOrigin newer = new ModelOrigin(NEW, 200, "");

    review(register, newer, Map.of(id(1), older));
    assertThat(register.all()).as("left to the holder of the older weights").isEmpty();
    assertThat(new NameWeights(register, "m").embedsUnchecked(NEW, List.of(older, newer)))
        .isFalse();

    review(register, newer, Map.of(id(1), older, id(2), newer));
    assertThat(new NameWeights(register, "m").inPlaceOf(OLD)).as("most holders").contains(NEW);
  }

  private static void review(
      DecisionRegister register, ModelOrigin own, Map<NodeId, ModelOrigin> peers) {
    new WeightsKeeper(id(0), register, List.of())
        .review(
            "m",
            new WeightsKeeper.Holders(List.of(new WeightsKeeper.Listed("url", own, false)), peers),
            new WeightsKeeper.Facts(engine -> false, node -> false, true, 0));
  }

  private static NodeId id(int number) {
    return NodeId.ofPublicKey(new byte[] {(byte) number});
  }
}
