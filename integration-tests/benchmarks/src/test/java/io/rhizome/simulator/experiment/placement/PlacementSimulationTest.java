// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.placement;

import static io.rhizome.simulator.experiment.placement.FailureExperiments.MINIMUM;
import static io.rhizome.simulator.experiment.placement.FailureExperiments.MODELS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.Residency;
import io.rhizome.simulator.experiment.Reading;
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
    SimPlacementMesh mesh = new SimPlacementMesh(1, 20, "eu");
    for (String model : SimPlacementMesh.modelNames(100)) {
      mesh.nodes().get(0).models.change(model, Residency.State.READY, () -> true, error -> {});
    }
    mesh.simulation.run(Duration.ofSeconds(70));
    mesh.policy.apply(SimPlacementPolicy.ALL_MODELS, 0, 5);
    mesh.simulation.run(Duration.ofMinutes(4));
    int moves = mesh.moves();
    mesh.simulation.run(Duration.ofSeconds(90));

    assertThat(mesh.moves()).isEqualTo(moves).isLessThan(250);
    var copies =
        mesh.nodes().stream().mapToInt(node -> node.driver.measure().copies()).summaryStatistics();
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
    SimPlacementMesh mesh = FailureExperiments.placed(1, "eu");
    mesh.nodes().subList(0, 10).forEach(SimPlacementNode::hang);
    mesh.policy.apply(SimPlacementPolicy.ALL_MODELS, 4, 4);
    assertThat(mesh.secondsUntilCopies(MODELS, 4)).isLessThan(40);
  }

  @Test
  void competingOwnersNeverUnloadBelowTheMinimum() {
    SimPlacementMesh mesh = FailureExperiments.placed(1, "eu", "us");
    mesh.policy.apply(SimPlacementPolicy.ALL_MODELS, MINIMUM, MINIMUM);
    for (int cut = 0; cut < 12; cut++) {
      List<String> hosts = new ArrayList<>(FailureExperiments.hosts(mesh.nodes()));
      Collections.shuffle(hosts, mesh.random);
      // In every second cut two nodes still reach both sides, so gossip sees no partition.
      mesh.simulation
          .network()
          .partition(hosts.subList(0, 9), hosts.subList(9 + 2 * (cut % 2), 20));
      runAndCheck(mesh);
      mesh.simulation.network().heal();
      runAndCheck(mesh);
    }
    assertThat(mesh.moves()).isGreaterThan(2 * MINIMUM * MODELS.size());
    assertThat(mesh.secondsUntilCopies(MODELS, MINIMUM)).isLessThan(300);
  }

  private static void runAndCheck(SimPlacementMesh mesh) {
    boolean fellShort =
        mesh.simulation.runUntil(
            Duration.ofSeconds(1 + mesh.random.nextInt(30)),
            () ->
                MODELS.stream()
                    .anyMatch(model -> SimPlacementMesh.copies(model, mesh.nodes()) < MINIMUM));
    assertThat(fellShort).isFalse();
  }

  @Test
  void enforcesTheLimitsOfStoreAndPolicy() {
    SimPlacementMesh mesh = new SimPlacementMesh(1, 1, "eu");
    assertThatThrownBy(() -> mesh.nodes().get(0).models.store(SimPlacementMesh.modelNames(257)))
        .hasMessageContaining("at most 256");
    assertThatThrownBy(
            () ->
                SimPlacementMesh.modelNames(10_000)
                    .forEach(model -> mesh.policy.apply(model, 1, 1)))
        .hasMessageContaining("at most 10000");
  }

  @Test
  void stopsPlacingAModelAfterItCrashesThreeNodesUntilALoadSucceeds() {
    SimPlacementMesh mesh = new SimPlacementMesh(1, 20, "eu");
    mesh.nodes().get(0).models.change("m", Residency.State.READY, () -> true, error -> {});
    mesh.simulation.run(Duration.ofSeconds(1));
    mesh.crashing.add("m");
    mesh.policy.apply("m", 10, 10);
    mesh.simulation.run(Duration.ofMinutes(2));
    assertThat(mesh.nodes()).hasSize(SimPlacementMesh.NODES - 3);

    // Owners change as the other nodes are replaced.
    for (SimPlacementNode node : mesh.nodes().subList(1, mesh.nodes().size())) {
      mesh.kill(node);
      mesh.start("eu");
      mesh.simulation.run(Duration.ofSeconds(10));
    }
    assertThat(mesh.nodes()).hasSize(SimPlacementMesh.NODES - 3);

    mesh.crashing.clear();
    mesh.nodes().get(1).models.change("m", Residency.State.READY, () -> true, error -> {});
    assertThat(mesh.secondsUntilCopies(List.of("m"), 10)).isLessThan(30);
  }
}
