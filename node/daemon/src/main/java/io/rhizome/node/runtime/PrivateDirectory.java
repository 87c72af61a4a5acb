// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.runtime;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/** Directories that only the node's user may enter: clients' data and models lie in them. */
public final class PrivateDirectory {
  private static final String OWNER_ONLY = "rwx------";

  private PrivateDirectory() {}

  /** Makes it where it is absent, and closes it to others. */
  public static void create(Path directory) throws IOException {
    Files.createDirectories(directory);
    Set<PosixFilePermission> wanted = PosixFilePermissions.fromString(OWNER_ONLY);
    // A disk that became read-only refuses even what changes nothing.
    if (!Files.getPosixFilePermissions(directory).equals(wanted)) {
      Files.setPosixFilePermissions(directory, wanted);
    }
  }
}
