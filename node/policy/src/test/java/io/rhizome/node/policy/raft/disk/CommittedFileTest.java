// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CommittedFileTest {
  @Test
  void forcesTheIndexToDisk(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("committed");
    Path events = directory.resolve("events.jfr");
    try (Recording recording = new Recording();
        CommittedFile committed = new CommittedFile(file)) {
      recording.enable("jdk.FileForce").withoutThreshold();
      recording.start();
      committed.save(7);
      recording.dump(events);
      assertThat(committed.load()).isEqualTo(7);
    }

    assertThat(RecordingFile.readAllEvents(events))
        .extracting(event -> event.getString("path"))
        .contains(file.toString());
  }
}
