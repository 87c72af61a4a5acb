// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.mesh.link.BackgroundTraffic.Kind;
import io.rhizome.v1.BackgroundUse;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class BackgroundRatesTest {
  @Test
  void forgetsTheBurstAtTheStartAndOmitsUnusedKinds() {
    BackgroundRates rates = new BackgroundRates();
    for (long second = 1; second <= 3_600; second++) {
      rates.sample(
          TimeUnit.SECONDS.toNanos(1),
          Map.of(Kind.POLICY, 1_000_000 + 100 * second, Kind.VOTES, 0L));
    }

    assertThat(rates.describe())
        .containsExactly(
            BackgroundUse.newBuilder()
                .setKind("policy")
                .setBytes(1_360_000)
                .setBytesPerSecond(100)
                .setGbPerMonth(0.2592)
                .build());
  }
}
