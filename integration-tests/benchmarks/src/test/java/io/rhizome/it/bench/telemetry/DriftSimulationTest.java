// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.telemetry;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
final class DriftSimulationTest {
  private static final int SEEDS = 20;

  @Test
  void alertsWithin500RequestsOfAShiftByOneStandardDeviation() {
    for (int seed = 1; seed <= SEEDS; seed++) {
      assertThat(DriftSimulation.requestsToAlert(seed)).as("seed %d", seed).isBetween(1.0, 500.0);
    }
  }

  @Test
  void raisesNoAlertIn100000RequestsWithoutAShift() {
    for (int seed = 1; seed <= SEEDS; seed++) {
      assertThat(DriftSimulation.falseAlerts(seed, 100_000)).as("seed %d", seed).isZero();
    }
  }
}
