// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Operations on directory trees. */
public final class Directories {
  private static final Duration UNPACK_LIMIT = Duration.ofSeconds(60);

  private Directories() {}

  /** Unpacks a compressed tar file, with its files' modes, into a directory that exists. */
  public static void unpack(Path archive, Path directory) throws IOException, InterruptedException {
    Command.run(directory, UNPACK_LIMIT, List.of("tar", "-xf", archive.toString())).orThrow();
  }

  /** Deletes a directory recursively, or throws {@link UncheckedIOException}. */
  public static void delete(Path directory) {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot delete " + directory, e);
    }
  }
}
