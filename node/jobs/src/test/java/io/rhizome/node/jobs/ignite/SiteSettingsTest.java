// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.ignite;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.jobs.cluster.SiteNode;
import io.rhizome.node.jobs.site.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.ignite.configuration.IgniteConfiguration;
import org.apache.ignite.configuration.WALMode;
import org.junit.jupiter.api.Test;

final class SiteSettingsTest {
  private static IgniteConfiguration settings(boolean forced) {
    Path directory = Path.of("jobs");
    SiteNode node =
        new SiteNode(
            "a",
            directory,
            () -> "127.0.0.1",
            1,
            2,
            List::of,
            null,
            forced,
            Duration.ofMinutes(5),
            name -> false,
            job -> false,
            TestNode.EMBEDDERS);
    return SiteSettings.of(node, directory, false, failure -> {});
  }

  /** The threat model gives this as the reason why CVE-2025-48977 does not apply. */
  @Test
  void acceptsNoRestCommands() {
    assertThat(settings(true).getConnectorConfiguration()).isNull();
    assertThat(settings(true).getClientConnectorConfiguration()).isNull();
  }

  @Test
  void fsyncsWritesOnlyIfConfigured() {
    assertThat(settings(true).getDataStorageConfiguration().getWalMode()).isEqualTo(WALMode.FSYNC);
    assertThat(settings(false).getDataStorageConfiguration().getWalMode())
        .isEqualTo(WALMode.LOG_ONLY);
  }
}
