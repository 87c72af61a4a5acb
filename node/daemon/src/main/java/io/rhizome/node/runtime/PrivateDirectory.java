// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.runtime;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/** Creates directories for client data and models, which only the node's user can access. */
public final class PrivateDirectory {
  private static final String OWNER_ONLY = "rwx------";

  private PrivateDirectory() {}

  /** Creates the directory if necessary and restricts it to its owner. */
  public static void create(Path directory) throws IOException {
    Files.createDirectories(directory);
    Set<PosixFilePermission> wanted = PosixFilePermissions.fromString(OWNER_ONLY);
    // A read-only file system rejects even a chmod that changes nothing.
    if (!Files.getPosixFilePermissions(directory).equals(wanted)) {
      Files.setPosixFilePermissions(directory, wanted);
    }
  }
}
