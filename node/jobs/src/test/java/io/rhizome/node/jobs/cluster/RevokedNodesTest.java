// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RevokedNodesTest {
  @TempDir Path directory;

  @Test
  void aClosedStoreDropsARevokedMajorityAndClosesAgain() throws IOException {
    VirtualSite site = new VirtualSite(directory);
    site.start("a", "b", "c");
    site.open("a");
    site.passUntil(site::isClosed);
    assertThat(site.node("a").otherHolders()).containsExactly("b", "c");

    site.revoked.addAll(List.of("b", "c"));
    site.revoked.forEach(site::crash);
    site.pass(Duration.ofSeconds(10));

    assertThat(site.baseline()).containsExactly("a");
    assertThat(site.node("a").otherHolders()).isEmpty();
    site.passUntil(site::isClosed);
  }

  @Test
  void theStoreOfAReplacedKeyWaitsOutAFaultOfTheMachineAndACrash() throws IOException {
    Path former = Files.createDirectories(directory.resolve("x/ignite/db/a/metastorage"));
    VirtualSite site = new VirtualSite(directory);
    site.portTaken = true;
    site.start("x");
    site.pass(Duration.ofMinutes(5));
    assertThat(former).exists();
    assertThat(site.node("x").warning().orElseThrow().message()).contains("Address already in use");

    site.crash("x");
    site.portTaken = false;
    site.start("x");
    site.passUntil(() -> !Files.exists(former));

    assertThat(new StoreFiles(directory.resolve("x")).carried()).hasSize(1);
  }
}
