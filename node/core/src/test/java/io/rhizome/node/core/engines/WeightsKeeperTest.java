// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.engines;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.core.decisions.Register;
import io.rhizome.store.vectors.VectorFingerprint;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class WeightsKeeperTest {
  private static final int SEEDS = 1000;
  private static final int EVENTS = 40;
  private static final Weights OLD = new Weights(Weights.Source.OLLAMA, "1".repeat(16));
  private static final Weights NEW = new Weights(Weights.Source.OLLAMA, "0".repeat(16));

  private final List<Register> registers = new ArrayList<>();
  private final List<SimulatedEngines> nodes = new ArrayList<>();

  @Test
  void aNameThatRelease06SharedGoesToTheWeightsThatMadeItsEmbeddings() {
    Register register = new Register(List.of(), change -> {});
    ModelOrigin older = new ModelOrigin(OLD, 100, "");
    ModelOrigin newer = new ModelOrigin(NEW, 200, "");

    review(register, newer, Map.of(id(1), older));
    assertThat(register.all()).as("left to the holder of the older weights").isEmpty();
    assertThat(new NameWeights(register, "m").embedsUnchecked(NEW, List.of(older, newer)))
        .isFalse();

    review(register, newer, Map.of(id(1), older, id(2), newer));
    assertThat(new NameWeights(register, "m").inPlaceOf(OLD)).as("most holders").contains(NEW);
  }

  private static void review(Register register, ModelOrigin own, Map<NodeId, ModelOrigin> peers) {
    new WeightsKeeper(id(0), register, List.of())
        .review(
            "m",
            new WeightsKeeper.Holders(List.of(new WeightsKeeper.Listed("url", own, false)), peers),
            new WeightsKeeper.Facts(engine -> false, node -> false, true, 0));
  }

  @Test
  void nodesAgreeOnceTheyMeetAndThenOnlyAnOperatorMovesAName() {
    for (int seed = 0; seed < SEEDS; seed++) {
      String run = "seed " + seed;
      Random random = new Random(seed);
      boolean detaches = seed % 2 == 0;
      registers.clear();
      nodes.clear();
      for (int i = 0; i < 3; i++) {
        addNode(random);
      }
      for (int event = 0; event < EVENTS; event++) {
        SimulatedEngines node = nodes.get(random.nextInt(nodes.size()));
        switch (random.nextInt(12)) {
          case 0 -> node.choose(random);
          case 1, 2 -> node.change(random, detaches);
          default -> disturb(random);
        }
      }
      meetAll();
      Optional<Weights> weights = nodes.get(0).weights();
      Optional<VectorFingerprint> vectors = nodes.get(0).vectors();
      List<Weights> attached = nodes.stream().flatMap(node -> node.attached().stream()).toList();
      assertThat(registers.stream().map(Register::all).distinct()).as(run).hasSize(1);
      // Nodes that detach their engines while they are apart may await each other.
      assertThat(detaches || weights.map(attached::contains).orElse(attached.isEmpty()))
          .as(run + ": the name has the weights of an engine")
          .isTrue();

      for (int event = 0; event < EVENTS; event++) {
        disturb(random);
        for (SimulatedEngines node : nodes) {
          assertThat(weights.isEmpty() || weights.equals(node.weights())).as(run).isTrue();
          assertThat(vectors.isEmpty() || vectors.equals(node.vectors())).as(run).isTrue();
        }
      }
    }
  }

  private static NodeId id(int number) {
    return NodeId.ofPublicKey(new byte[] {(byte) number});
  }

  private void addNode(Random random) {
    Register register = new Register(List.of(), change -> {});
    registers.add(register);
    nodes.add(new SimulatedEngines(id(nodes.size()), register, random));
  }

  /** Nodes meet only in pairs and at random, so each is cut off from most news. */
  private void disturb(Random random) {
    int one = random.nextInt(nodes.size());
    switch (random.nextInt(6)) {
      case 0 -> nodes.get(one).restart(registers.get(one));
      case 1 -> hear(one, (one + 1 + random.nextInt(nodes.size() - 1)) % nodes.size());
      default -> nodes.get(one).disturb(random);
    }
  }

  private void hear(int listener, int speaker) {
    registers.get(speaker).all().forEach(registers.get(listener)::merge);
    nodes.get(listener).see(nodes.get(speaker));
  }

  private void meetAll() {
    nodes.forEach(SimulatedEngines::heal);
    for (int round = 0; round < 4; round++) {
      for (int one = 0; one < nodes.size(); one++) {
        for (int step = 1; step < nodes.size(); step++) {
          hear(one, (one + step) % nodes.size());
        }
      }
    }
  }
}
