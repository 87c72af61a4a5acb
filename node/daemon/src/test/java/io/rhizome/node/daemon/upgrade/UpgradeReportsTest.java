// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.scheduler.upgrade.Stage;
import io.rhizome.scheduler.upgrade.UpgradeHost;
import io.rhizome.scheduler.upgrade.Waves;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

final class UpgradeReportsTest {
  private static Problem failure(StageReason cause) {
    UpgradeHost host =
        new UpgradeHost(
            NodeId.parse("a".repeat(52)), "n2", "b", true, false, Stage.FAILED, new TreeSet<>());
    return UpgradeReports.failure("it", List.of(new MeshSurvey.Described(host, cause.text)));
  }

  @Test
  void aFailureIsOneProblemWhetherOrNotANodeSeesWhoWentBack() {
    Problem seen = failure(StageReason.EXITS);

    assertThat(seen.isSeenByAll()).isTrue();
    assertThat(seen.key()).isEqualTo(UpgradeReports.failure("it", List.of()).key());
    assertThat(seen.summary()).contains("n2", StageReason.EXITS.text);
    assertThat(seen.remedy()).contains("node logs --on n2", "policy rm Upgrade/mesh");
  }

  @Test
  void removingTheUpgradeIsNoRemedyForAConfirmedReleaseThatFailed() {
    assertThat(failure(StageReason.RESTARTS).remedy()).doesNotContain("policy rm");
  }

  @Test
  void wavesWithoutSitesAreNotCounted() {
    Waves waves = new Waves(List.of(Set.of("a"), Set.<String>of(), Set.of("b")), 0);

    assertThat(waves.number(2, false)).isEqualTo(2);
    assertThat(waves.number(waves.last(), false)).isEqualTo(2);
    assertThat(waves.number(waves.last(), true)).isEqualTo(3);
    assertThat(new Waves(List.of(Set.<String>of()), 0).number(0, true)).isEqualTo(1);
  }
}
