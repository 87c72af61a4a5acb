// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import io.rhizome.store.platform.DirectoryEntries;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;

/**
 * Reads and writes chunk indexes. They can be rebuilt, so they are not forced to disk, and an
 * unreadable index counts as absent.
 */
final class IndexFiles {
  private IndexFiles() {}

  static Optional<ChunkIndex> read(Path path, long fileBytes) throws IOException {
    if (!Files.isRegularFile(path) || Files.size(path) > ChunkIndex.maxEncodedBytes(fileBytes)) {
      return Optional.empty();
    }
    try {
      return Optional.of(ChunkIndex.parse(Files.readAllBytes(path), fileBytes));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  static void write(Path path, ChunkIndex index) throws IOException {
    try {
      DurableFiles.withTemporary(
          path,
          temporary -> {
            Files.write(temporary, index.encode());
            DirectoryEntries.move(temporary, path, StandardCopyOption.ATOMIC_MOVE);
          });
    } catch (IOException e) {
      throw DurableFiles.cannot("write", path, e);
    }
  }
}
