// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.placement;

import io.rhizome.simulator.experiment.Reading;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/** The experiments in which requests drive placement. */
final class DemandExperiments {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  /** The numbers of the two sites. */
  private static final int HOME = 0;

  private static final int FAR = 1;

  private DemandExperiments() {}

  /**
   * Stores fifty models on one node, then applies their Placement and requests all of them at once.
   */
  static List<Reading> herd(long seed) {
    List<String> models = PlacementTrial.modelNames(50);
    PlacementTrial mesh = new PlacementTrial(seed, 1, 100, models);
    mesh.nodes().get(0).models.store(models);
    mesh.simulation.run(Duration.ofSeconds(5));
    mesh.policy.apply(SimPlacementPolicy.ALL_MODELS, 0, PlacementTrial.NODES);
    models.forEach(model -> mesh.send(HOME, model));
    double slowest =
        quantileMillis(mesh.answers(mesh.simulation.nowNanos(), Duration.ofSeconds(1)), 1);
    int most = mesh.nodes().stream().mapToInt(node -> node.models.loaded()).max().orElseThrow();
    return List.of(
        new Reading("herd_ratio", (double) most * PlacementTrial.NODES / models.size()),
        new Reading("herd_answered_s", slowest / 1e3));
  }

  /** Moves the demand for five models, four cores' worth each, to a region 80 ms away. */
  static List<Reading> shift(long seed) {
    List<String> models = PlacementTrial.modelNames(5);
    PlacementTrial mesh = new PlacementTrial(seed, 2, 100, models);
    Supplier<String> anyModel = () -> models.get(mesh.random.nextInt(models.size()));
    mesh.nodes(HOME).get(0).models.store(models);
    mesh.policy.apply(SimPlacementPolicy.ALL_MODELS, 1, PlacementTrial.NODES);
    mesh.secondsUntilCopies(models, 1);
    mesh.offer(HOME, 1_000, MINUTE.multipliedBy(3), anyModel);
    mesh.simulation.run(MINUTE.multipliedBy(3));

    long shiftNanos = mesh.simulation.nowNanos();
    int before =
        models.stream().mapToInt(model -> PlacementTrial.copies(model, mesh.nodes(FAR))).sum();
    mesh.offer(FAR, 1_000, MINUTE.multipliedBy(2), anyModel);
    double follow =
        mesh.secondsUntil(
            "the copies have followed",
            () ->
                models.stream()
                    .allMatch(model -> PlacementTrial.copies(model, mesh.nodes(FAR)) >= 2));
    double vacate =
        mesh.secondsUntil(
            "the old copies are gone",
            () -> mesh.nodes(HOME).stream().allMatch(node -> node.models.loaded() == 0));
    double steady = quantileMillis(mesh.answers(shiftNanos - MINUTE.toNanos(), MINUTE), 0.99);
    return List.of(
        new Reading("follow_s", follow),
        new Reading(
            "shift_p99_ratio", quantileMillis(mesh.answers(shiftNanos, MINUTE), 0.99) / steady),
        new Reading(
            "shift_first_10s_p99_ratio",
            quantileMillis(mesh.answers(shiftNanos, Duration.ofSeconds(10)), 0.99) / steady),
        new Reading("steady_p99_ms", steady),
        new Reading("copies_ahead", before),
        new Reading("vacate_s", follow + vacate));
  }

  /** Requests follow Zipf's law with exponent 0.9, and memory holds a tenth of the models. */
  static List<Reading> cache(long seed, int count, Duration warmUp, Duration measured) {
    int nodes = PlacementTrial.NODES;
    List<String> models = new ArrayList<>(PlacementTrial.modelNames(count));
    PlacementTrial mesh = new PlacementTrial(seed, 1, count / 10 / nodes, models);
    for (int i = 0; i < nodes; i++) {
      mesh.nodes().get(i).models.store(models.subList(i * count / nodes, (i + 1) * count / nodes));
    }
    mesh.policy.apply(SimPlacementPolicy.ALL_MODELS, 0, nodes);
    double placed = mesh.secondsUntil("all models are served", () -> mesh.moves() >= count);

    Collections.shuffle(models, mesh.random);
    mesh.offer(HOME, 100, warmUp.plus(measured), zipf(models, mesh.random));
    mesh.simulation.run(warmUp);
    List<PlacementTrial.Answer> answers = mesh.answers(mesh.simulation.nowNanos(), measured);
    Set<String> popular = new TreeSet<>(models.subList(0, count / 10));
    double hits = (double) answers.stream().filter(PlacementTrial.Answer::hit).count();
    double ideal =
        (double) answers.stream().filter(answer -> popular.contains(answer.model())).count();
    return List.of(
        new Reading("hit_ratio", hits / ideal),
        new Reading("hit_rate", hits / answers.size()),
        new Reading("cache_placed_s", placed));
  }

  private static Supplier<String> zipf(List<String> ranked, Random random) {
    double[] cumulative = new double[ranked.size()];
    for (int i = 0; i < cumulative.length; i++) {
      cumulative[i] = (i == 0 ? 0 : cumulative[i - 1]) + StrictMath.pow(i + 1, -0.9);
    }
    return () -> {
      int at =
          Arrays.binarySearch(cumulative, random.nextDouble() * cumulative[cumulative.length - 1]);
      return ranked.get(at < 0 ? -at - 1 : at);
    };
  }

  private static double quantileMillis(List<PlacementTrial.Answer> answers, double share) {
    long[] sorted =
        answers.stream().mapToLong(PlacementTrial.Answer::latencyNanos).sorted().toArray();
    return sorted[(int) Math.ceil(share * sorted.length) - 1] / 1e6;
  }
}
