// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.rollups;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.bench.rollups.RollupExperiments.RollupTraffic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class RollupExperimentsTest {
  @Test
  void theP99OfARegionIsWithinTwoPercentOfTheExactOne() {
    for (long seed = 1; seed <= 3; seed++) {
      double error = RollupExperiments.p99Error(seed, 6, 4);
      assertThat(error).as("seed %d", seed).isLessThan(0.02);
    }
  }

  @Test
  void aThousandNodesAtAHundredSitesSendLessThanAKilobyteASecondEach() {
    RollupTraffic traffic = RollupExperiments.traffic(1, 100, 10, 1);
    assertThat(traffic.perNode()).isBetween(10.0, 1_000.0);
  }

  @Test
  void theTrafficOfASiteDoesNotGrowWithItsNodes() {
    double few = RollupExperiments.traffic(1, 5, 8, 2).acrossSite();
    double many = RollupExperiments.traffic(1, 5, 80, 2).acrossSite();
    assertThat(many).isBetween(0.9 * few, 1.1 * few);
  }

  /** The budget leaves 180 bytes a second for all that goes over TCP. */
  @Test
  void anIdleSiteBehindAPricedLinkTakesATenthOfItsBudget() {
    double idle = RollupExperiments.idleBytesPerSecond(1);
    assertThat(idle).isBetween(1.0, 18.0);
  }
}
