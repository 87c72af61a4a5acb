// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.identity.admission;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AdmissionFileTest {
  @TempDir Path dir;

  /** The directory contains the mesh key and the whole policy. */
  @Test
  void onlyTheNodesUserMayEnterThePolicyDirectory() throws Exception {
    Path policy = Files.createDirectory(dir.resolve("policy"));
    Files.setPosixFilePermissions(policy, PosixFilePermissions.fromString("rwxr-xr-x"));
    new AdmissionFile(policy).save(Admissions.NONE);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(policy)))
        .isEqualTo("rwx------");
  }
}
