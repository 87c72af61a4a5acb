// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.placement;

import io.rhizome.simulator.experiment.Reading;
import io.rhizome.simulator.mesh.MeshNode;
import java.time.Duration;
import java.util.List;

/**
 * The experiments in which nodes and links fail. The mesh has twenty models with at least three
 * copies each.
 */
final class FailureExperiments {
  static final int MINIMUM = 3;
  static final List<String> MODELS = PlacementTrial.modelNames(20);

  private static final Duration SAMPLE = Duration.ofMillis(100);
  private static final Duration REPLACEMENT = Duration.ofSeconds(15);

  private FailureExperiments() {}

  /** Returns a mesh in which each model has its minimum number of copies. */
  static PlacementTrial placed(long seed, int sites) {
    PlacementTrial mesh = new PlacementTrial(seed, sites, 100, MODELS);
    mesh.nodes().get(0).models.store(MODELS);
    mesh.policy.apply(SimPlacementPolicy.ALL_MODELS, MINIMUM, PlacementTrial.NODES);
    mesh.secondsUntilCopies(MODELS, MINIMUM);
    return mesh;
  }

  /** Every 15 seconds a random node dies without warning, and an empty one joins. */
  static List<Reading> churn(long seed, Duration duration) {
    PlacementTrial mesh = placed(seed, 1);
    int[] samplesShort = new int[MODELS.size()];
    int longest = 0;
    int withoutCopy = 0;
    int lost = 0;
    int movesBefore = mesh.moves();
    for (long sample = 0; sample < duration.dividedBy(SAMPLE); sample++) {
      if (sample % REPLACEMENT.dividedBy(SAMPLE) == 0) {
        MeshNode victim = mesh.nodes().get(mesh.random.nextInt(PlacementTrial.NODES));
        lost += victim.models.loaded();
        mesh.run.crash(victim.machine);
        mesh.startNode();
      }
      List<MeshNode> nodes = mesh.nodes();
      for (int i = 0; i < samplesShort.length; i++) {
        int copies = PlacementTrial.copies(MODELS.get(i), nodes);
        withoutCopy += copies == 0 ? 1 : 0;
        samplesShort[i] = copies < MINIMUM ? samplesShort[i] + 1 : 0;
        longest = Math.max(longest, samplesShort[i]);
      }
      mesh.simulation.run(SAMPLE);
    }
    return List.of(
        new Reading("without_copy", withoutCopy),
        new Reading("restore_s", SAMPLE.multipliedBy(longest).toMillis() / 1e3),
        new Reading("moves_per_lost_copy", (double) (mesh.moves() - movesBefore) / lost));
  }

  /**
   * Partitions two regions. Heals the partition three minutes after both sides have the minimum
   * number of copies.
   */
  static List<Reading> partition(long seed) {
    PlacementTrial mesh = placed(seed, 2);
    List<MeshNode> one = mesh.nodes(0);
    List<MeshNode> other = mesh.nodes(1);
    Runnable heal = mesh.run.cut(mesh.sites.subList(0, 1), mesh.sites.subList(1, 2));
    double added =
        mesh.secondsUntil(
            "both sides have the minimum",
            () ->
                MODELS.stream()
                    .allMatch(model ->
                        PlacementTrial.copies(model, one) >= MINIMUM
                            && PlacementTrial.copies(model, other) >= MINIMUM));
    mesh.simulation.run(Duration.ofMinutes(3));
    heal.run();
    double surplus = mesh.secondsUntilCopies(MODELS, MINIMUM);
    int moves = mesh.moves();
    mesh.simulation.run(Duration.ofMinutes(2));
    return List.of(
        new Reading("below_min", mesh.unsafeUnloads()),
        new Reading("surplus_s", surplus),
        new Reading("both_sides_s", added),
        new Reading("moves_at_rest", mesh.moves() - moves));
  }
}
