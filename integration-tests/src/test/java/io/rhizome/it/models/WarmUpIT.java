// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.models;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.engine.MockEngine;
import io.rhizome.it.monitoring.Scrape;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Starts a node as a user does. The nodes of the other tests have no warm-up. */
final class WarmUpIT {
  @Test
  void aNodeWarmsUpBeforeItIsReadyAndLeavesNoTrace() throws Exception {
    try (MockEngine engine = MockEngine.start("models=entry-chat");
        LocalMesh mesh = LocalMesh.create(Checkout.find(), 1)) {
      NodeProcess node = mesh.node(1);
      node.useWarmUp();
      node.setEnvironment("RHIZOME_LOG", "debug");
      node.start("--set", "engines=" + engine.url());
      mesh.awaitReady();

      assertThat(Files.readAllLines(node.log()))
          .anyMatch(line -> line.contains("DEBUG WarmUpWiring: warmed up"))
          .noneMatch(line -> line.contains("holder-chat"));
      assertThat(Scrape.of(node).sum("rhizome_requests_total")).isZero();
      assertThat(Scrape.of(node).sum("rhizome_hops_total")).isZero();
      assertThat(engine.counters().completed()).isZero();
      node.terminate();
      assertThat(node.awaitExit(Duration.ofMinutes(1))).isZero();
      assertThat(node.log()).content().doesNotContain("did not stop cleanly", "warm-up failed");
      try (var files = Files.walk(node.directory())) {
        assertThat(files).noneMatch(file -> file.endsWith("warm-up"));
      }
    }
  }

  @Test
  void aSignalDrainsTheNodeAsSoonAsItsPortIsOpen() throws Exception {
    try (LocalMesh mesh = LocalMesh.create(Checkout.find(), 1)) {
      NodeProcess node = mesh.node(1);
      node.useWarmUp();
      node.start();
      await()
          .atMost(Duration.ofMinutes(2))
          .pollInterval(Duration.ofMillis(10))
          .ignoreException(ConnectException.class)
          .untilAsserted(
              () -> new Socket(InetAddress.getLoopbackAddress(), node.httpPort()).close());

      node.terminate();

      assertThat(node.awaitExit(Duration.ofMinutes(1))).isZero();
      assertThat(node.log()).content().contains("draining").doesNotContain("did not stop cleanly");
    }
  }
}
