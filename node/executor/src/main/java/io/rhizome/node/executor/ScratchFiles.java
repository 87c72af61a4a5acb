// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;

/** Makes short-lived files that only their owner can read, and deletes those that a crash left. */
public final class ScratchFiles {
  private static final String PREFIX = "rhizome-scratch-";

  /** Nodes may share the directory, so a younger file may still be in use. */
  private static final Duration MAX_AGE = Duration.ofHours(1);

  private ScratchFiles() {}

  /** Creates an empty file in the temporary directory. The caller deletes it. Blocks. */
  public static Path create(String suffix) throws IOException {
    Path file = Files.createTempFile(PREFIX, suffix);
    try (DirectoryStream<Path> all =
        Files.newDirectoryStream(file.resolveSibling(""), PREFIX + "*")) {
      Instant oldest = Files.getLastModifiedTime(file).toInstant().minus(MAX_AGE);
      all.forEach(other -> deleteIfOlder(other, oldest));
    } catch (IOException | DirectoryIteratorException unlisted) {
      // The new file is usable even if the directory cannot be listed.
    }
    return file;
  }

  private static void deleteIfOlder(Path file, Instant oldest) {
    try {
      if (Files.getLastModifiedTime(file, LinkOption.NOFOLLOW_LINKS).toInstant().isBefore(oldest)) {
        Files.delete(file);
      }
    } catch (IOException e) {
      // It belongs to another user, or is gone already.
    }
  }
}
