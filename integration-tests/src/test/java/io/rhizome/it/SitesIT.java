// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** Real nodes in three sites meter their links, and apply a cap and a power budget. */
final class SitesIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final String POLICY =
      """
      kind: Site
      name: ship
      spec:
        tier: edge
        region: sea
        pricePerHour: 0.4
        powerBudgetWatts: 1
        links: [{to: port, pricePerGb: 100, monthlyCapGb: %s}]
      ---
      kind: Site
      name: rented
      spec: {tier: cloud, region: land}
      ---
      kind: Route
      name: overflow
      spec: {models: "*", router: {name: nearest_site, parameters: {full: 4}}}
      ---
      kind: Placement
      name: digits
      spec: {model: digits, replicas: {min: 3}}
      """;

  @Test
  void metersLinksAndAppliesLimitsAcrossARestart() throws Exception {
    Checkout checkout = Checkout.find();
    Digits digits = Digits.read(checkout.digitsTest());
    try (LocalMesh mesh =
        LocalMesh.create(
            checkout, 3, List.of("ship", "port", "rented"), PortPlan.free(3, new Random()))) {
      mesh.useQuickJit();
      mesh.node(1).setEnvironment("RHIZOME_POWER_IDLE_WATTS", "20");
      mesh.node(1).setEnvironment("RHIZOME_POWER_MAX_WATTS", "90");
      mesh.startAll();
      mesh.awaitMembers();
      applyCap(mesh, "10");
      awaitOutput(mesh, "node-2 +port +ship .* 10.0 GB .* open", "nodes", "--links");
      awaitOutput(
          mesh, "node-1 +ship +\\d+ .* GiB +\\d+ W \\(\\w+\\) +0.40", "nodes", "--resources");
      mesh.pushDigits(2);
      mesh.awaitHolders(Digits.MODEL, 2);
      awaitOutput(mesh, "powerBudgetWatts would be exceeded", "placement", "status");
      assertRequestsGoTo(mesh, digits, "port");
      assertThat(
              Scrape.of(mesh.node(2))
                  .sum("rhizome_link_bytes_total", "to", "rented", "direction", "out"))
          .isGreaterThan((double) Files.size(checkout.digitsModel()));

      applyCap(mesh, "0.00001");
      awaitOutput(mesh, "link: monthly cap spent", "explain", Digits.MODEL);
      assertThat(mesh.ask(1, "status", "--json").out()).contains("has spent its monthlyCapGb");
      assertRequestsGoTo(mesh, digits, "rented");
      assertCountSurvivesARestart(mesh);
    }
  }

  private static void applyCap(LocalMesh mesh, String gigabytes) throws Exception {
    Path file =
        Files.writeString(mesh.directory().resolve("sites.yaml"), POLICY.formatted(gigabytes));
    mesh.operate(1, "apply", "-f", file.toString());
  }

  private static void assertRequestsGoTo(LocalMesh mesh, Digits digits, String site)
      throws Exception {
    for (int i = 0; i < 20; i++) {
      mesh.client(1).infer(digits.rawRequest(i), LIMIT);
    }
    assertThat(Scrape.of(mesh.node(1)).sum("rhizome_link_requests_total", "to", site))
        .isGreaterThanOrEqualTo(20);
  }

  private static void assertCountSurvivesARestart(LocalMesh mesh) throws Exception {
    Scrape before = Scrape.of(mesh.node(1));
    assertThat(before.sum("rhizome_link_cost_total", "to", "port")).isPositive();
    mesh.node(1).terminate();
    mesh.node(1).awaitExit(LIMIT);
    // Without peers, the count can only come from the disk.
    mesh.node(2).kill();
    mesh.node(3).kill();
    mesh.restart(1);
    Awaitility.await()
        .atMost(LIMIT)
        .untilAsserted(
            () ->
                assertThat(Scrape.of(mesh.node(1)).sum("rhizome_link_month_bytes"))
                    .isGreaterThanOrEqualTo(before.sum("rhizome_link_month_bytes")));
  }

  private static void awaitOutput(LocalMesh mesh, String pattern, String... command) {
    Awaitility.await()
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(300))
        .untilAsserted(() -> assertThat(mesh.ask(1, command).out()).containsPattern(pattern));
  }
}
