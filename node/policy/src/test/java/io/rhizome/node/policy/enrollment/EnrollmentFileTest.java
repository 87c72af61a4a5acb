// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.store.state.StateDirectory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class EnrollmentFileTest {
  @TempDir Path dir;

  /** The directory contains the mesh key and the whole policy. */
  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs file modes")
  void onlyTheNodesUserMayEnterThePolicyDirectory() throws Exception {
    Path policy = Files.createDirectory(dir.resolve("policy"));
    Files.setPosixFilePermissions(policy, PosixFilePermissions.fromString("rwxr-xr-x"));
    new EnrollmentFile(StateDirectory.open(policy)).save(Enrollments.NONE);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(policy)))
        .isEqualTo("rwx------");
  }
}
