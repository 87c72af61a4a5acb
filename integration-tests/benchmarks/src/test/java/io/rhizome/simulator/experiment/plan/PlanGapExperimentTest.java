// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.plan;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class PlanGapExperimentTest {
  @Test
  void thePlannerStaysWithinTwoPercentOfExhaustiveSearch() {
    for (long seed = 1; seed <= 40; seed++) {
      assertThat(PlanGapExperiment.gap(seed)).as("seed %d", seed).isBetween(-1e-9, 0.02);
    }
  }
}
