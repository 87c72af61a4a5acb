// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

final class SoakTest {
  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs GNU's du")
  void aFileCountsForItsStoreOrElseForTheRest(@TempDir Path node) throws Exception {
    byte[] mebibyte = new byte[1 << 20];
    new Random(1).nextBytes(mebibyte);
    for (String name :
        List.of(
            "jobs/ignite/wal/a",
            "policy/copy",
            "policy/.reserve",
            "jobs/ignite/a",
            "models/log/a")) {
      Files.createDirectories(node.resolve(name).getParent());
      Files.write(node.resolve(name), mebibyte, StandardOpenOption.CREATE, StandardOpenOption.SYNC);
    }

    assertThat(FillingStore.JOB_LOG.measureMb(node)).isBetween(1.0, 1.5);
    assertThat(FillingStore.POLICY.measureMb(node)).isBetween(1.0, 1.5);
    assertThat(FillingStore.LOG.measureMb(node)).isZero();
    assertThat(FillingStore.measureRestMb(node)).isBetween(2.0, 2.5);
  }

  @Test
  void aWarmUpAndASingleBurstAreNoGrowth() {
    List<Double> values =
        List.of(1.0, 5.0, 9.0, 10.0, 10.0, 10.0, 10.0, 10.0, 10.0, 10.0, 30.0, 10.0);

    assertThat(Soak.growth(values)).isEqualTo(1);
  }

  @Test
  void aSteadyLeakIsGrowth() {
    assertThat(Soak.growth(List.of(10.0, 20.0, 30.0, 40.0))).isEqualTo(2);
  }
}
