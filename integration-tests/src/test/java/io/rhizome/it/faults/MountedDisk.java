// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.faults;

import io.rhizome.it.LocalMesh;
import io.rhizome.it.SmallDisk;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Assumptions;

/** Mounts small disks for tests, or skips the tests if mounting fails. */
final class MountedDisk {
  private MountedDisk() {}

  /** Mounts a tmpfs. If that fails, closes the mesh and skips the test with a message. */
  static SmallDisk orSkip(Path directory, String options, LocalMesh mesh)
      throws IOException, InterruptedException {
    try {
      return SmallDisk.mount(directory, options);
    } catch (IllegalStateException e) {
      mesh.close();
      String reason = "SKIPPED: " + e.getMessage();
      System.out.println(reason);
      return Assumptions.abort(reason);
    }
  }
}
