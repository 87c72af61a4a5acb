// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft.disk;

import io.rhizome.store.platform.DirectoryEntries;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Objects;

/** Writes files that survive a power cut. */
public final class ForcedFile {
  private ForcedFile() {}

  /** Replaces a file atomically, even across a power failure. */
  public static void replace(Path file, byte[] content) throws IOException {
    Path next = file.resolveSibling(file.getFileName() + ".next");
    try (FileChannel channel =
        FileChannel.open(
            next,
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE,
            StandardOpenOption.TRUNCATE_EXISTING)) {
      ByteBuffer bytes = ByteBuffer.wrap(content);
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
      channel.force(true);
    }
    DirectoryEntries.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    DirectoryEntries.force(Objects.requireNonNull(file.toAbsolutePath().getParent()));
  }
}
