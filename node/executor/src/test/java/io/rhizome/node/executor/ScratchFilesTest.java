// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import org.junit.jupiter.api.Test;

class ScratchFilesTest {
  @Test
  void deletesOldFilesAndKeepsThoseInUse() throws IOException {
    Path inUse = ScratchFiles.create(".media");
    Path old = Files.setLastModifiedTime(ScratchFiles.create(".onnx"), FileTime.fromMillis(0));

    Files.delete(ScratchFiles.create(".media"));

    assertThat(old).doesNotExist();
    assertThat(Files.deleteIfExists(inUse)).isTrue();
  }
}
