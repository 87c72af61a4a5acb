// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.rollout.Rollout;
import io.rhizome.scheduler.rollout.RolloutProgress;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RolloutFileTest {
  private static final RolloutDocument.Id ID = new RolloutDocument.Id("digits", 7, 1_000);
  private static final Rollout.Summary REVERTED =
      new Rollout.Summary(
          new RolloutProgress(
              RolloutProgress.Phase.REVERTED, 1, 2, "too slow", new TreeSet<>(Set.of("lab"))),
          new TreeMap<>());

  @Test
  void replacesADamagedFileAndKeepsAVerdictUntilItsDocumentIsGone(@TempDir Path directory)
      throws IOException {
    Files.writeString(directory.resolve("rollouts"), "not protobuf");
    StateDirectory state = StateDirectory.open(directory);
    RolloutFile file = new RolloutFile(state);
    file.put(RolloutMessages.encode(ID, REVERTED));
    file.retain(Set.of(), 6);
    file.retain(Set.of(ID), 8);
    file.flush();
    assertThat(new RolloutFile(state).get(ID).map(RolloutMessages::decode)).contains(REVERTED);

    file.retain(Set.of(), 9);
    file.flush();
    assertThat(new RolloutFile(state).get(ID)).isEmpty();
  }
}
