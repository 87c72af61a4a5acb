// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import java.time.YearMonth;
import org.junit.jupiter.api.Test;

final class MonthlyUsageTest {
  private static MonthlyUsage ofOfficeNode(int number) {
    MonthlyUsage usage =
        new MonthlyUsage(
            YearMonth.of(2026, 1), "hq", NodeId.ofPublicKey(new byte[] {(byte) number}));
    for (int ship = 1; ship <= 2_000; ship++) {
      usage.add("ship" + ship, 1);
    }
    return usage;
  }

  @Test
  void anOfficeCountsTwoThousandShipsAndWarnsBeforeItLosesACount() {
    MonthlyUsage usage = ofOfficeNode(1);
    for (int node = 2; node <= 13; node++) {
      assertThat(usage.limitProblem()).isEmpty();
      usage.merge(ofOfficeNode(node).allCounts());
    }

    assertThat(usage.limitProblem()).isPresent();
    assertThat(usage.bytes("hq", "ship2000")).isEqualTo(13);
  }
}
