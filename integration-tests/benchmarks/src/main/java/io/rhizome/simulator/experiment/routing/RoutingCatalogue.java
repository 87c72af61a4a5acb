// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.routing;

import io.rhizome.simulator.experiment.Experiment;
import java.util.List;

/** The routing experiments by name, with the plans behind the published results. */
public final class RoutingCatalogue {
  /** The experiment names, slowest first. */
  public static final List<String> NAMES =
      List.of("disturbed_90", "disturbed_70", "queueing", "ramp", "regions", "wild");

  private RoutingCatalogue() {}

  /**
   * Creates an experiment.
   *
   * @param quick true for fewer seeds and requests
   * @throws IllegalArgumentException if the name is not in {@link #NAMES}
   */
  public static Experiment experiment(String name, boolean quick) {
    return switch (name) {
      case "disturbed_90" -> new DisturbedExperiment(disturbed(90, quick));
      case "disturbed_70" -> new DisturbedExperiment(disturbed(70, quick));
      case "queueing" ->
          new QueueingExperiment(
              quick ? QueueingExperiment.Plan.quick() : QueueingExperiment.Plan.full());
      case "ramp" ->
          new RampExperiment(quick ? RampExperiment.Plan.quick() : RampExperiment.Plan.full());
      case "regions" ->
          new RegionsExperiment(
              quick ? RegionsExperiment.Plan.quick() : RegionsExperiment.Plan.full());
      case "wild" ->
          new WildExperiment(quick ? WildExperiment.Plan.quick() : WildExperiment.Plan.full());
      default ->
          throw new IllegalArgumentException(
              "no experiment '" + name + "', one of " + String.join(", ", NAMES));
    };
  }

  private static DisturbedExperiment.Plan disturbed(int percent, boolean quick) {
    return quick ? DisturbedExperiment.Plan.quick(percent) : DisturbedExperiment.Plan.full(percent);
  }
}
