// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.jobs.Jobs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a store that fails to start, in virtual time. */
final class OpeningTest {
  @Test
  void callersStopWaitingForAStoreThatKeepsFailingToStart(@TempDir Path directory)
      throws IOException {
    VirtualSite site = new VirtualSite(directory);
    site.portTaken = true;
    site.start("a");
    IgniteSite node = site.node("a");

    node.use();
    site.pass(Jobs.OPENING_LIMIT.minus(VirtualSite.STEP));
    assertThat(node.isOpening()).isTrue();

    site.step();
    node.use();
    assertThat(node.isOpening()).isFalse();
    assertThat(node.warning())
        .hasValueSatisfying(fault -> assertThat(fault.message()).contains("in use"));

    site.portTaken = false;
    site.open("a");
    assertThat(node.warning()).isEmpty();
  }

  @Test
  void bindsTheCurrentAddressAtEachStartAndAdvertisesTheBoundOne(@TempDir Path directory)
      throws IOException {
    VirtualSite site = new VirtualSite(directory);
    site.start("a");
    IgniteSite node = site.node("a");
    site.open("a");

    site.host = "192.0.2.2";
    site.step();
    assertThat(node.part().store().getHostString()).isEqualTo("192.0.2.1");
    site.passUntil(site::isClosed);
    assertThat(node.part().store().getHostString()).isEqualTo("192.0.2.2");

    site.portTaken = true;
    node.use();
    site.step();
    site.portTaken = false;
    site.host = "192.0.2.3";
    site.open("a");
    assertThat(node.part().store().getHostString()).isEqualTo("192.0.2.3");
  }

  @Test
  void callersStopWaitingForLivePeersThatNeverJoin(@TempDir Path directory) throws IOException {
    VirtualSite site = new VirtualSite(directory);
    site.start("a", "b", "c");
    site.open("a");
    site.passUntil(site::isClosed);
    Path obstacle = Files.createDirectory(directory.resolve("b/probe"));
    Files.createDirectory(directory.resolve("c/probe"));
    IgniteSite node = site.node("a");

    node.use();
    site.pass(Jobs.OPENING_LIMIT.minus(VirtualSite.STEP));
    assertThat(node.isOpening()).isTrue();

    site.step();
    node.use();
    assertThat(node.isOpening()).isFalse();
    assertThat(node.closedJobs()).isEmpty();
    assertThat(node.warning())
        .hasValueSatisfying(fault -> assertThat(fault.message()).contains("1 of 3"));

    Files.delete(obstacle);
    site.open("a");
    assertThat(node.warning()).isEmpty();
  }
}
