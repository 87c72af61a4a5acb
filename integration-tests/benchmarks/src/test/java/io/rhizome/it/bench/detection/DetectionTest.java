// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.detection;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class DetectionTest {
  @Test
  void aQuantileThatOutlastsTheOutageIsUnknown() {
    PlannedOutage outage = new PlannedOutage(0, 1, PlannedOutage.Kind.KILL);
    Detection missed = Detection.of(outage, 3, List.of(outage), List.of());
    List<Detection> all = List.of(missed, new Detection(1, 2, 5, 6, List.of()));

    assertThat(Detection.quantile(all, Detection::allDead, 0.5)).isEqualTo(6);
    assertThat(Detection.quantile(all, Detection::allDead, 0.9)).isNaN();
  }
}
