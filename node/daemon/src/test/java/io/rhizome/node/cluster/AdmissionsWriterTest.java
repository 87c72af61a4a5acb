// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.identity.admission.AdmissionFile;
import io.rhizome.node.identity.admission.Admissions;
import io.rhizome.node.policy.PolicySnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.TreeMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AdmissionsWriterTest {
  @TempDir private Path directory;

  private final AtomicReference<Admissions> newest = new AtomicReference<>(Admissions.NONE);

  private static Admissions version(long version) {
    return Admissions.of(new PolicySnapshot(version, new TreeMap<>()));
  }

  @Test
  void retriesAFailedWrite() throws IOException {
    AdmissionFile file = new AdmissionFile(directory.resolve("policy"));
    AdmissionsWriter writer = new AdmissionsWriter(file, newest::get, Runnable::run);
    Path inTheWay = Files.createDirectories(directory.resolve("policy/admissions/x"));
    newest.set(version(7));

    writer.update();
    assertThat(file.load()).isEmpty();
    Files.delete(inTheWay);
    Files.delete(inTheWay.getParent());
    writer.update();

    assertThat(file.load().orElseThrow().policy().version()).isEqualTo(7);
  }

  @Test
  void writesLaterIfTheExecutorRejectsTheTask() throws IOException {
    AdmissionFile file = new AdmissionFile(directory.resolve("policy"));
    AtomicBoolean full = new AtomicBoolean(true);
    AdmissionsWriter writer =
        new AdmissionsWriter(
            file,
            newest::get,
            task -> {
              if (full.get()) {
                throw new RejectedExecutionException("4096 tasks wait");
              }
              task.run();
            });
    newest.set(version(7));

    writer.update();
    full.set(false);
    writer.update();

    assertThat(file.load()).isPresent();
  }

  /** The directory contains the mesh key. */
  @Test
  void onlyTheNodesUserMayEnterTheDirectoryOfPolicy() throws IOException {
    Path policy = Files.createDirectories(directory.resolve("policy"));
    Files.setPosixFilePermissions(policy, PosixFilePermissions.fromString("rwxr-xr-x"));

    var unused = new AdmissionFile(policy);

    assertThat(Files.getPosixFilePermissions(policy))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
  }
}
