// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.swarm;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.simulator.experiment.swarm.SwarmExperiment;
import java.util.List;

/** Runs the shipped state machines of a large swarm in virtual time. */
final class SimulatedSwarmRow implements SwarmRow {

  @Override
  public String name() {
    return "simulated";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    In virtual time, %d chunks of 1.1 MB go to %d sites of %d nodes. The source has 100 Mbit/s,
    and the sites have 100 to 400 Mbit/s and 5 to 60 ms to the core. A tenth of the nodes die
    meanwhile. The ratios are the survivors' times / the fluid bound.
    """
        .formatted(
            experiment(scale).chunks(), experiment(scale).sites(), experiment(scale).nodesInASite())
        .lines()
        .toList();
  }

  @Override
  public Readings run(SwarmMesh mesh, Scale scale) {
    SwarmExperiment.SwarmTimes times = experiment(scale).run(scale.seed());
    return new Readings()
        .with("bound_s", times.boundSeconds())
        .with("median_ratio", times.medianRatio())
        .with("last_ratio", times.lastRatio())
        .with("source_copies", times.sourceCopies())
        .with("site_copies", times.siteCopies());
  }

  @Override
  public boolean needsSites() {
    return false;
  }

  private static SwarmExperiment experiment(Scale scale) {
    return scale.quick() ? new SwarmExperiment(10, 5, 90) : new SwarmExperiment(50, 10, 898);
  }
}
