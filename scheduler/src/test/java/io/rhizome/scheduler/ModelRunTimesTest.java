// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ModelRunTimesTest {
  private final ModelRunTimes times = new ModelRunTimes();

  private void runTwenty(String model, long nanos) {
    for (int i = 0; i < 20; i++) {
      times.add(model, nanos);
    }
  }

  @Test
  void aModelHasItsOwnTimeOnceAnotherHasRun() {
    runTwenty("heavy", 900);
    assertThat(times.nanos("heavy")).isEqualTo(ModelRunTimes.ONLY_MODEL);
    assertThat(times.nanos("light")).isEqualTo(ModelRunTimes.UNKNOWN);

    times.add("light", 5);

    assertThat(times.nanos("heavy")).isEqualTo(900);
    assertThat(times.nanos("light")).isEqualTo(ModelRunTimes.UNKNOWN);
  }

  @Test
  void forgetsTheModelThatWasUsedLongestAgo() {
    for (int i = 0; i <= ModelRunTimes.MAX_MODELS; i++) {
      runTwenty("m" + i, 900);
    }

    assertThat(times.nanos("m0")).isEqualTo(ModelRunTimes.UNKNOWN);
    assertThat(times.nanos("m1")).isEqualTo(900);
  }
}
