// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.placement;

import io.rhizome.simulator.experiment.Experiment;
import io.rhizome.simulator.experiment.Meter;
import io.rhizome.simulator.experiment.Reading;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;

/** The experiments on placement, by name. */
public final class PlacementCatalogue {
  /** The names, the longest experiment first. */
  public static final List<String> NAMES =
      List.of("cache", "churn", "shift", "partition", "herd", "plan");

  private PlacementCatalogue() {}

  /**
   * Creates an experiment.
   *
   * @param quick true for fewer seeds and less virtual time
   * @throws IllegalArgumentException if the name is not in {@link #NAMES}
   */
  public static Experiment experiment(String name, boolean quick, Meter meter) {
    return switch (name) {
      case "cache" ->
          (seed, progress) ->
              DemandExperiments.cache(
                  seed, 5_000, Duration.ofMinutes(8), Duration.ofMinutes(quick ? 1 : 2));
      case "churn" ->
          (seed, progress) -> FailureExperiments.churn(seed, Duration.ofMinutes(quick ? 5 : 60));
      case "shift" -> worstOf(quick ? 1 : 3, DemandExperiments::shift);
      case "partition" -> worstOf(quick ? 1 : 5, FailureExperiments::partition);
      case "herd" -> worstOf(quick ? 2 : 20, DemandExperiments::herd);
      case "plan" -> (seed, progress) -> PlanningExperiment.run(seed, 1_000, 10_000, meter);
      default ->
          throw new IllegalArgumentException(
              "no experiment '" + name + "', one of " + String.join(", ", NAMES));
    };
  }

  /** Runs with consecutive seeds and keeps the highest value of each reading. */
  private static Experiment worstOf(int seeds, LongFunction<List<Reading>> run) {
    return (seed, progress) -> {
      Map<String, Reading> worst = new LinkedHashMap<>();
      for (int i = 0; i < seeds; i++) {
        run.apply(seed + i)
            .forEach(reading ->
                worst.merge(
                    reading.name(),
                    reading,
                    (one, other) -> one.value() >= other.value() ? one : other));
      }
      return List.copyOf(worst.values());
    };
  }
}
