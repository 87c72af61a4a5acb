// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.placement.PlacementRule.RolloutVersions;
import io.rhizome.scheduler.placement.PlacementRule.Versions;
import java.util.List;
import org.junit.jupiter.api.Test;

class PlacementRuleTest {
  private static final RolloutVersions RUNNING = new RolloutVersions(1, 2, true);
  private static final List<List<Long>> STABLE = List.of(List.of(1L));

  @Test
  void theNewVersionOfARolloutIsOnTrialUntilTheVerdict() {
    assertThat(new Versions(STABLE, RUNNING).isOnTrial(2)).isTrue();
    assertThat(new Versions(STABLE, RUNNING).isOnTrial(1)).isFalse();
    assertThat(new Versions(STABLE, new RolloutVersions(1, 2)).isOnTrial(2)).isFalse();
    assertThat(Versions.CURRENT.isOnTrial(2)).isFalse();
  }

  @Test
  void aVersionThatIsPlacedForAnAliasIsNotOnTrial() {
    assertThat(new Versions(List.of(List.of(2L), List.of(1L)), RUNNING).isOnTrial(2)).isFalse();
    assertThat(new Versions(List.of(List.of(2L, 3L), List.of(1L)), RUNNING).isOnTrial(2)).isFalse();
  }
}
