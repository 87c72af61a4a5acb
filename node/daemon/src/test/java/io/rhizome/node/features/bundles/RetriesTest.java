// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.bundles;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RetriesTest {
  private int second;
  private final Retries retries = new Retries(() -> TimeUnit.SECONDS.toNanos(second));

  @Test
  void postponesAStepForFifteenSecondsWithoutAProblem() {
    List<Integer> postponed = new ArrayList<>();
    for (; second < 15; second++) {
      if (retries.isDue("offer") && retries.postpone("offer")) {
        postponed.add(second);
      }
    }

    assertThat(postponed).containsExactly(0, 1, 3, 7);
    assertThat(retries.isDue("offer")).isTrue();
    assertThat(retries.postpone("offer")).isFalse();
    assertThat(retries.problem()).isEmpty();
  }

  @Test
  void reportsAStepThatKeepsFailing() {
    for (int i = 0; i < 3; i++) {
      retries.onFailure("offer", "it failed", "try again");
    }
    assertThat(retries.problem()).isEmpty();

    retries.onFailure("offer", "it failed", "try again");

    assertThat(retries.postpone("offer")).isFalse();
    assertThat(retries.problem()).isPresent();
  }
}
