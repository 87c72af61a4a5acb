// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.mesh.v1.MessageSerials;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MessageIdKeeperTest {
  @Test
  void theNotesOfAnEarlierRunStayUntilAnotherOwnerOutdatesThem(@TempDir Path dir)
      throws IOException {
    MessageSerials notes = MessageSerials.newBuilder().setReusesNumbers(true).build();
    Path file = Files.write(dir.resolve("door"), notes.toByteArray());
    MessageIdKeeper keeper =
        new MessageIdKeeper(
            StateDirectory.open(dir), "door", Runnable::run, 0, NodeRuntime.system());
    assertThat(keeper.onRound(1)).isEmpty();
    assertThat(file).exists();

    keeper.onNotes(2, notes);
    assertThat(keeper.onRound(3)).isEmpty();
    assertThat(file).doesNotExist();
  }

  @Test
  void aDamagedFileDoesNotStopThePipeline(@TempDir Path dir) throws IOException {
    Files.write(dir.resolve("door"), new byte[] {-1, -1});

    assertThat(
            new MessageIdKeeper(
                    StateDirectory.open(dir), "door", Runnable::run, 0, NodeRuntime.system())
                .onRound(1))
        .isEmpty();
  }
}
