// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment;

import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.simulator.experiment.plain.PlainConfig;
import java.util.List;

/** The gossip experiments by name. All use the default configuration. */
public final class GossipCatalogue {
  /** The experiment names. Slow experiments come first, so that parallel runs end together. */
  public static final List<String> NAMES =
      List.of(
          "hour",
          "join",
          "day",
          "starved",
          "rapid",
          "churn",
          "links",
          "partition",
          "restart",
          "vivaldi",
          "speed");

  private GossipCatalogue() {}

  /**
   * Creates an experiment.
   *
   * @param quick true for fewer cells, hours and crashes
   * @param meter measures real time and heap usage
   * @throws IllegalArgumentException if the name is not in {@link #NAMES}
   */
  public static Experiment experiment(String name, boolean quick, Meter meter) {
    GossipConfig config = GossipConfig.defaults();
    return switch (name) {
      case "starved" ->
          new StarvedExperiment(
              config,
              PlainConfig.baseline(),
              quick ? StarvedExperiment.Plan.quick() : StarvedExperiment.Plan.full());
      case "hour" ->
          new HourExperiment(
              config, quick ? HourExperiment.Plan.quick() : HourExperiment.Plan.full());
      case "churn" ->
          new ChurnExperiment(
              config, quick ? ChurnExperiment.Plan.quick() : ChurnExperiment.Plan.full());
      case "rapid" ->
          new RapidExperiment(
              config, quick ? RapidExperiment.Plan.quick() : RapidExperiment.Plan.full());
      case "join" -> new JoinExperiment(config, JoinExperiment.Plan.full());
      case "day" ->
          new DayExperiment(
              config, quick ? DayExperiment.Plan.quick() : DayExperiment.Plan.full(), meter);
      case "partition" -> new PartitionExperiment(config, PartitionExperiment.Plan.full());
      case "links" ->
          new LinksExperiment(
              config, quick ? LinksExperiment.Plan.quick() : LinksExperiment.Plan.full());
      case "restart" -> new RestartExperiment(config, RestartExperiment.Plan.full());
      case "vivaldi" -> new VivaldiExperiment(VivaldiExperiment.Plan.full());
      case "speed" ->
          new SpeedExperiment(
              config, quick ? SpeedExperiment.Plan.quick() : SpeedExperiment.Plan.full(), meter);
      default ->
          throw new IllegalArgumentException(
              "no experiment '" + name + "', one of " + String.join(", ", NAMES));
    };
  }
}
