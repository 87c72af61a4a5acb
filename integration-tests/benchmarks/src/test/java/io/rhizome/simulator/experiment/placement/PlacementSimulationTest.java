// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.placement;

import static io.rhizome.simulator.experiment.placement.FailureExperiments.MINIMUM;
import static io.rhizome.simulator.experiment.placement.FailureExperiments.MODELS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.Residency;
import io.rhizome.simulator.experiment.Reading;
import io.rhizome.simulator.mesh.MeshLayout.Location;
import io.rhizome.simulator.mesh.MeshNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class PlacementSimulationTest {
  private static double value(List<Reading> readings, String name) {
    return readings.stream()
        .filter(reading -> reading.name().equals(name))
        .findFirst()
        .orElseThrow()
        .value();
  }

  @Test
  void independentOwnersAvoidHerdingAndRunsAreReproducible() {
    List<Reading> readings = DemandExperiments.herd(1);
    assertThat(value(readings, "herd_ratio")).isLessThanOrEqualTo(1.5);
    assertThat(DemandExperiments.herd(1)).isEqualTo(readings);
  }

  @Test
  void cachedModelsSpreadFromTheirFirstNodeAndThenStopMoving() {
    List<String> models = PlacementTrial.modelNames(100);
    PlacementTrial mesh = new PlacementTrial(1, 1, 20, models);
    mesh.nodes().get(0).models.store(models);
    models.forEach(model -> mesh.nodes().get(0).bring(model, Residency.State.READY, error -> {}));
    mesh.simulation.run(Duration.ofSeconds(70));
    mesh.policy.apply(SimPlacementPolicy.ALL_MODELS, 0, 5);
    mesh.simulation.run(Duration.ofMinutes(4));
    int moves = mesh.moves();
    mesh.simulation.run(Duration.ofSeconds(90));

    assertThat(mesh.moves()).isEqualTo(moves).isLessThan(250);
    var copies =
        mesh.nodes().stream()
            .mapToInt(node -> node.placement.measure().copies())
            .summaryStatistics();
    assertThat(copies.getSum()).isEqualTo(100);
    assertThat(copies.getMax()).isLessThanOrEqualTo(7);
  }

  @Test
  void restoresTheMinimumUnderChurn() {
    List<Reading> readings = FailureExperiments.churn(1, Duration.ofMinutes(2));
    assertThat(value(readings, "without_copy")).isZero();
    assertThat(value(readings, "restore_s")).isBetween(1.0, 20.0);
  }

  @Test
  void othersActIfOwnersGossipButDoNotAnswer() {
    PlacementTrial mesh = FailureExperiments.placed(1, 1);
    mesh.nodes().subList(0, 10).forEach(MeshNode::hangPlacement);
    mesh.policy.apply(SimPlacementPolicy.ALL_MODELS, 4, 4);
    assertThat(mesh.secondsUntilCopies(MODELS, 4)).isLessThan(40);
  }

  @Test
  void competingOwnersNeverUnloadBelowTheMinimum() {
    PlacementTrial mesh = FailureExperiments.placed(1, PlacementTrial.NODES);
    mesh.policy.apply(SimPlacementPolicy.ALL_MODELS, MINIMUM, MINIMUM);
    for (int cut = 0; cut < 12; cut++) {
      List<Location> sites = new ArrayList<>(mesh.sites);
      Collections.shuffle(sites, mesh.random);
      // In every second cut two nodes still reach both sides, so gossip sees no partition.
      Runnable heal = mesh.run.cut(sites.subList(0, 9), sites.subList(9 + 2 * (cut % 2), 20));
      runAndCheck(mesh);
      heal.run();
      runAndCheck(mesh);
    }
    assertThat(mesh.moves()).isGreaterThan(2 * MINIMUM * MODELS.size());
    assertThat(mesh.secondsUntilCopies(MODELS, MINIMUM)).isLessThan(300);
  }

  private static void runAndCheck(PlacementTrial mesh) {
    boolean fellShort =
        mesh.simulation.runUntil(
            Duration.ofSeconds(1 + mesh.random.nextInt(30)),
            () ->
                MODELS.stream()
                    .anyMatch(model -> PlacementTrial.copies(model, mesh.nodes()) < MINIMUM));
    assertThat(fellShort).isFalse();
  }

  @Test
  void enforcesTheLimitsOfStoreAndPolicy() {
    PlacementTrial mesh = new PlacementTrial(1, 1, 1, List.of("m"));
    assertThatThrownBy(() -> mesh.nodes().get(0).models.store(PlacementTrial.modelNames(257)))
        .hasMessageContaining("at most 256");
    assertThatThrownBy(() ->
            PlacementTrial.modelNames(10_000).forEach(model -> mesh.policy.apply(model, 1, 1)))
        .hasMessageContaining("at most 10000");
  }

  @Test
  void stopsPlacingAModelAfterItCrashesThreeNodesUntilALoadSucceeds() {
    PlacementTrial mesh = new PlacementTrial(1, 1, 20, List.of("m"));
    mesh.nodes().get(0).models.store(List.of("m"));
    mesh.nodes().get(0).bring("m", Residency.State.READY, error -> {});
    mesh.simulation.run(Duration.ofSeconds(1));
    mesh.crashing.add("m");
    mesh.policy.apply("m", 10, 10);
    mesh.simulation.run(Duration.ofMinutes(2));
    assertThat(mesh.nodes()).hasSize(PlacementTrial.NODES - 3);

    // Owners change as the other nodes are replaced.
    for (MeshNode node : mesh.nodes().subList(1, mesh.nodes().size())) {
      mesh.run.crash(node.machine);
      mesh.startNode();
      mesh.simulation.run(Duration.ofSeconds(10));
    }
    assertThat(mesh.nodes()).hasSize(PlacementTrial.NODES - 3);

    mesh.crashing.clear();
    mesh.nodes().get(1).bring("m", Residency.State.READY, error -> {});
    assertThat(mesh.secondsUntilCopies(List.of("m"), 10)).isLessThan(30);
  }
}
