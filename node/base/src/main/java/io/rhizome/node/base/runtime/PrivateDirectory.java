// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import io.rhizome.store.platform.FileModes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Creates directories for client data and models, which only the node's user can access. */
public final class PrivateDirectory {
  private static final String OWNER_ONLY = "rwx------";

  private PrivateDirectory() {}

  /** Creates the directory if necessary and restricts it to its owner. */
  public static void create(Path directory) throws IOException {
    Files.createDirectories(directory);
    FileModes.set(directory, OWNER_ONLY);
  }
}
