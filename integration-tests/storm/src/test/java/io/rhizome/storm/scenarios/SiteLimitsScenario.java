// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.nio.file.Files;

/**
 * A ship (s), a port (p) and a rented site (r) meter their links, and apply a cap and a power
 * budget.
 */
final class SiteLimitsScenario implements Scenario {
  private static final int REQUESTS = 20;
  private static final String POLICY =
      """
      kind: Site
      name: s
      spec:
        tier: edge
        region: sea
        pricePerHour: 0.4
        powerBudgetWatts: 1
        links: [{to: p, pricePerGb: 100, monthlyCapGb: %s}]
      ---
      kind: Site
      name: r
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

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "s", "p", "r")) {
      mesh.node(1).set("power.idleWatts=20");
      mesh.node(1).set("power.maxWatts=90");
      mesh.start();
      mesh.apply(1, POLICY.formatted("10"));
      mesh.awaitOutput(1, "node-2 +p +s .* 10.0 GB .* open", "node", "ls", "--links");
      mesh.awaitOutput(
          1, "node-1 +s +\\d+ .* GiB +\\d+ W \\(\\w+\\) +0.40", "node", "ls", "--resources");
      Digits digits = new Digits(mesh);
      digits.push(2);
      mesh.awaitHolders(Digits.MODEL, 2);
      mesh.awaitOutput(1, "powerBudgetWatts would be exceeded", "placement", "status");
      assertRequestsGoTo(mesh, digits, "p");
      assertThat(mesh.metric(2, "rhizome_link_bytes_total", "to=\"r\"", "direction=\"out\""))
          .isGreaterThan((double) Files.size(digits.file()));

      mesh.apply(1, POLICY.formatted("0.00001"));
      mesh.awaitOutput(1, "link: monthly cap spent", "model", "explain", Digits.MODEL);
      assertThat(mesh.tryToOperate(1, "status", "--json").out())
          .contains("has spent its monthlyCapGb");
      assertRequestsGoTo(mesh, digits, "r");
      theCountSurvivesARestart(mesh);
    }
  }

  private static void assertRequestsGoTo(ScriptedMesh mesh, Digits digits, String site) {
    for (int i = 0; i < REQUESTS; i++) {
      digits.classify(1, i);
    }
    assertThat(mesh.metric(1, "rhizome_link_requests_total", "to=\"" + site + "\""))
        .isGreaterThanOrEqualTo(REQUESTS);
  }

  private static void theCountSurvivesARestart(ScriptedMesh mesh) throws Exception {
    assertThat(mesh.metric(1, "rhizome_link_cost_total", "to=\"p\"")).isPositive();
    double before = mesh.metric(1, "rhizome_link_month_bytes");
    assertThat(before).isPositive();
    mesh.stop(1);
    // Without peers, the count can only come from the disk.
    mesh.kill(2);
    mesh.kill(3);
    mesh.restart(1);
    mesh.eventually(() ->
        assertThat(mesh.metric(1, "rhizome_link_month_bytes")).isGreaterThanOrEqualTo(before));
  }
}
