// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.platform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class DirectoryEntriesTest {
  private static final Path FILE = Path.of("state");
  private int pauses;

  @Test
  void aMoveWaitsUntilTheFileIsClosed() throws IOException {
    assertThat(move(new AccessDeniedException("state"), 3)).isEqualTo(FILE);
    assertThat(pauses).isEqualTo(3);
  }

  @Test
  void aMoveFailsIfTheFileStaysOpen() {
    IOException shared = new FileSystemException("state");
    assertThatThrownBy(() -> move(shared, 1000)).isSameAs(shared);
    assertThat(pauses).isEqualTo(100);
  }

  @Test
  void aMissingFileFailsAtOnce() {
    IOException missing = new NoSuchFileException("state");
    assertThatThrownBy(() -> move(missing, 1)).isSameAs(missing);
    assertThat(pauses).isZero();
  }

  private Path move(IOException failure, int failures) throws IOException {
    return DirectoryEntries.repeatWhileInUse(
        () -> {
          if (pauses < failures) {
            throw failure;
          }
          return FILE;
        },
        () -> pauses++);
  }
}
