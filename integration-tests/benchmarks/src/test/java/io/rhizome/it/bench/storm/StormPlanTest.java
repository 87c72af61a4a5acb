// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class StormPlanTest {
  private static List<StormPlan.Round> rounds(long seed, int count) {
    return Stream.generate(new StormPlan(seed)).limit(count).toList();
  }

  @Test
  void aSeedFixesTheFaults() {
    assertThat(rounds(1, 50)).isEqualTo(rounds(1, 50)).isNotEqualTo(rounds(2, 50));
  }

  @Test
  void eachKindOpensARoundBeforeAnyDoesSoAgain() {
    assertThat(rounds(1, FaultKind.values().length))
        .map(round -> round.strikes().get(0).kind())
        .containsExactlyInAnyOrder(FaultKind.values());
  }

  @Test
  void noNodeGetsTwoFaultsAtOnce() {
    List<StormPlan.Round> rounds = rounds(1, 2_000);

    assertThat(rounds).anyMatch(round -> round.strikes().size() == 2);
    for (StormPlan.Round round : rounds) {
      assertThat(round.strikes().stream().flatMap(strike -> victims(strike).stream()))
          .as("%s", round)
          .doesNotHaveDuplicates();
    }
  }

  private static List<String> victims(StormPlan.Strike strike) {
    return switch (strike.kind().target()) {
      case NODE -> List.of(strike.host());
      case ANY_NODE -> Layout.HOSTS;
      case SURROUNDINGS -> List.of();
    };
  }
}
