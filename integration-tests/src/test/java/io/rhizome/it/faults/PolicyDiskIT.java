// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.SmallDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Objects;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Tests a voter whose policy disk becomes full and then unwritable. The voter reports the error,
 * follows the others in memory, and votes again later. Skipped if no tmpfs can be mounted.
 */
final class PolicyDiskIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int VOTERS = 3;
  private static final int CRAMPED = 3;

  private static LocalMesh mesh;
  private static MeshPolicy policy;
  private static @Nullable SmallDisk disk;

  @BeforeAll
  static void startThreeVotersOneWithASmallDisk() throws IOException, InterruptedException {
    mesh = LocalMesh.create(Checkout.find(), VOTERS);
    policy = new MeshPolicy(mesh);
    mesh.useQuickJit();
    disk = MountedDisk.orSkip(mesh.node(CRAMPED).directory().resolve("policy"), "size=24m", mesh);
    mesh.startAll();
    mesh.awaitMembers();
    policy.awaitVoters(VOTERS);
  }

  @AfterAll
  static void stop() throws IOException, InterruptedException {
    if (disk != null) {
      mesh.node(CRAMPED).kill();
      disk.unmount();
      mesh.close();
    }
  }

  @Test
  void fullAndUnwritableDisksAreReportedAndLoseNoData() throws Exception {
    policy.apply(1, "before").orThrow();
    policy.awaitSite(CRAMPED, "before");

    var _ = disk().fill();
    policy.applySoon(1, "while-full");
    Awaitility.await()
        .atMost(LIMIT)
        .until(() -> Files.readString(mesh.node(CRAMPED).log()).contains("bytes are free for"));
    assertThat(Files.readString(mesh.node(CRAMPED).log()))
        .contains("this node's policy stops")
        .contains(disk().directory().resolve("raft").toString())
        .contains("make room, and the voter resumes automatically");
    policy.applySoon(2, "still-full");
    policy.awaitSite(CRAMPED, "still-full");
    disk().free();
    policy.applySoon(CRAMPED, "freed");
    policy.awaitSite(1, "freed");
    policy.awaitVoters(VOTERS);

    stopCramped();
    disk().remount("ro");
    mesh.node(CRAMPED).start();
    mesh.awaitReady();
    policy.applySoon(1, "while-read-only");
    policy.awaitSite(CRAMPED, "while-read-only");
    Awaitility.await()
        .atMost(LIMIT)
        .untilAsserted(() ->
            assertThat(Files.readString(mesh.node(CRAMPED).log()))
                .contains(disk().directory().toString())
                .contains("Read-only file system"));
    disk().remount("rw");
    policy.applySoon(CRAMPED, "writable");
    policy.awaitSite(1, "writable");
    policy.awaitVoters(VOTERS);
    policy.awaitSite(CRAMPED, "before");
  }

  private static void stopCramped() throws InterruptedException {
    mesh.node(CRAMPED).terminate();
    assertThat(mesh.node(CRAMPED).awaitExit(LIMIT)).isZero();
  }

  private static SmallDisk disk() {
    return Objects.requireNonNull(disk);
  }
}
