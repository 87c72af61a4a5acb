// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.publish;

import io.rhizome.store.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A temporary folder that is deleted when it is closed, or when the user interrupts the command.
 */
final class WorkFolder implements AutoCloseable {
  private final Path path = Files.createTempDirectory("rhizome-model-");
  private final Thread cleaner = new Thread(this::delete);

  WorkFolder() throws IOException {
    Runtime.getRuntime().addShutdownHook(cleaner);
  }

  /** Returns a new empty folder inside this one. */
  Path newFolder() throws IOException {
    return Files.createTempDirectory(path, "");
  }

  private void delete() {
    try {
      FileTrees.delete(path);
    } catch (IOException e) {
      // The system cleans its temporary directory, and the push has not failed.
    }
  }

  @Override
  public void close() {
    delete();
    Runtime.getRuntime().removeShutdownHook(cleaner);
  }
}
