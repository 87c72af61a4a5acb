// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.journal;

import io.rhizome.store.platform.DirectoryEntries;
import io.rhizome.store.state.Seal;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * Checks the format version of a node's jobs directory. The version covers the layout and framing
 * of uploads, jobs, responses and migrated results, and defaults to {@value #FORMAT}. A release
 * must raise it if earlier releases cannot read its files.
 */
public final class JobsDirectory {
  private static final long FORMAT = 1;
  private static final String FORMAT_FILE = "format";

  private JobsDirectory() {}

  /**
   * Opens or creates the directory. Moves the files of a newer format aside.
   *
   * @param warnings receives messages for the operator
   */
  public static void open(Path directory, Consumer<String> warnings) throws IOException {
    StateFile<Long> file =
        StateDirectory.open(directory, Seal.PLAIN, warnings)
            .file(FORMAT_FILE, StateFormat.derived(StateFormat.Codec.COUNTER));
    long format = file.read().orElse(0L);
    if (format > FORMAT) {
      Path aside = setAside(directory);
      warnings.accept(
          "%s was written by a newer release and is kept in %s; to have these jobs back stop this node, move the files up again and start that release"
              .formatted(directory, aside));
    }
    if (format != FORMAT) {
      file.writeEventually(FORMAT);
    }
  }

  private static Path setAside(Path directory) throws IOException {
    Path aside = directory.resolve("newer");
    for (int i = 2; Files.exists(aside); i++) {
      aside = directory.resolve("newer-" + i);
    }
    Files.createDirectory(aside);
    for (Path file : Journal.children(directory)) {
      if (!file.getFileName().toString().startsWith("newer")) {
        DirectoryEntries.move(file, aside.resolve(file.getFileName()));
      }
    }
    return aside;
  }
}
