// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.join;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.enrollment.EnrollmentFile;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.TreeMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class EnrollmentsWriterTest {
  @TempDir private Path directory;

  private final AtomicReference<Enrollments> newest = new AtomicReference<>(Enrollments.NONE);

  private static Enrollments version(long version) {
    return Enrollments.of(new PolicySnapshot(version, new TreeMap<>()));
  }

  @Test
  void retriesAFailedWrite() throws IOException {
    EnrollmentFile file = new EnrollmentFile(StateDirectory.open(directory.resolve("policy")));
    EnrollmentsWriter writer =
        new EnrollmentsWriter(file, newest::get, saved -> false, () -> true, Runnable::run);
    Path inTheWay = Files.createDirectories(directory.resolve("policy/.admissions.tmp/x"));
    newest.set(version(7));

    writer.update();
    assertThat(file.load()).isEmpty();
    Files.delete(inTheWay);
    Files.delete(inTheWay.getParent());
    writer.update();

    assertThat(file.load().orElseThrow().policy().version()).isEqualTo(7);
  }

  @Test
  void savesTheCopyOfPolicyFirst() throws IOException {
    EnrollmentFile file = new EnrollmentFile(StateDirectory.open(directory.resolve("policy")));
    AtomicBoolean copyWasFirst = new AtomicBoolean();
    EnrollmentsWriter writer =
        new EnrollmentsWriter(
            file,
            newest::get,
            saved -> false,
            () -> {
              copyWasFirst.set(file.load().isEmpty());
              return true;
            },
            Runnable::run);
    newest.set(version(7));

    writer.update();

    assertThat(copyWasFirst).isTrue();
    assertThat(file.load()).isPresent();
  }

  @Test
  void writesLaterIfTheExecutorRejectsTheTask() throws IOException {
    EnrollmentFile file = new EnrollmentFile(StateDirectory.open(directory.resolve("policy")));
    AtomicBoolean full = new AtomicBoolean(true);
    EnrollmentsWriter writer =
        new EnrollmentsWriter(
            file,
            newest::get,
            saved -> false,
            () -> true,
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
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs file modes")
  void onlyTheNodesUserMayEnterTheDirectoryOfPolicy() throws IOException {
    Path policy = Files.createDirectories(directory.resolve("policy"));
    Files.setPosixFilePermissions(policy, PosixFilePermissions.fromString("rwxr-xr-x"));

    var _ = new EnrollmentFile(StateDirectory.open(policy));

    assertThat(Files.getPosixFilePermissions(policy))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));
  }
}
