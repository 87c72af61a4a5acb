// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.v1.UpgradeStatus;
import org.junit.jupiter.api.Test;

class UpgradeWatchTest {
  private static String finish(String phase, String finish) {
    UpgradeStatus status = UpgradeStatus.newBuilder().setPhase(phase).setFinish(finish).build();
    return UpgradeWatch.describeFinish(status).orElse("");
  }

  @Test
  void saysThatTheUpgradeIsFinishedUnlessALaterOneIsUnderWay() {
    assertThat(finish("NONE", "DUE")).endsWith("`rhizome upgrade finish`");
    assertThat(finish("NONE", "FINISHED")).contains("is finished");
    assertThat(finish("COMPLETED", "FINISHED")).contains("is finished");
    assertThat(finish("RUNNING", "FINISHED")).isEmpty();
    assertThat(finish("NONE", "")).isEmpty();
  }
}
