// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.List;

/**
 * Five sites form a line, in which each node joins through its neighbour. The line then closes to a
 * ring, whose links are cut, forbidden by residency, and slow.
 */
final class HopsScenario implements Scenario {
  private static final List<String> SITES = List.of("a", "b", "c", "d", "e");
  private static final String ZONES =
      """
      {kind: Site, name: b, spec: {tier: edge, region: r, residencyZone: us}}
      ---
      {kind: Site, name: others, spec: {sites: "*", tier: edge, region: r, residencyZone: eu}}
      ---
      {kind: Route, name: eu, spec: {models: digits, residencyZones: [eu]}}
      """;

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a")) {
      mesh.start();
      Digits digits = new Digits(mesh);
      aLineWorksAsOne(mesh, digits);
      aLostRelayIsNamedFirst(mesh);
      residencyBindsEachRelay(mesh, digits);
      aRelayThatHoldsUpCallsIsAvoided(mesh, digits);
      aRingGoesAroundFaults(mesh, digits);
      aSlowLinkIsLeft(mesh, digits);
      aSpentCapInTheMiddleIsAvoided(mesh, digits);
    } finally {
      world.network().links().recover();
    }
  }

  private static void aLineWorksAsOne(ScriptedMesh mesh, Digits digits) throws Exception {
    for (int i = 2; i <= SITES.size(); i++) {
      for (int other = 1; other < i - 1; other++) {
        setLink(mesh, other, i, false);
      }
      String site = SITES.get(i - 1);
      mesh.join(
          site, mesh.operate(i - 1, "token", "create", "--label", "site=" + site).out().strip());
    }
    digits.push(5);
    mesh.awaitHolders(Digits.MODEL, 1);
    assertThat(longestMillis(mesh, digits, 1, 10)).isLessThan(3_000);
    assertThat(longestMillis(mesh, digits, 1, 10))
        .as("over four links of 40 ms")
        .isBetween(160L, 200L);
    mesh.awaitOutput(1, "20 requests", "status", "--mesh");
    mesh.awaitOutput(1, "via node-2, node-3, node-4", "node", "ls", "--links");
    mesh.world().pass(Duration.ofSeconds(30));
    assertThat(mesh.admin(1, "problems").toString()).doesNotContain("link-", "way-ends");
    assertThat(mesh.admin(1, "mesh").toString()).doesNotContain("mesh-links");
    String metrics = mesh.mesh().url(mesh.node(1), "/metrics");
    assertThat(
            mesh.mesh().http().get(metrics, mesh.mesh().key("viewer"), ScriptedMesh.LIMIT).text())
        .contains("rhizome_path_peers{links=\"4\"} 1");
    assertThat(mesh.operate(1, "node", "resume", "--on", "node-5").out())
        .contains("resumed node-5");
    assertThat(mesh.operate(1, "node", "ls", "--links").out())
        .as("background traffic counts on the link that it crosses")
        .containsPattern("node-1 +a +b .* GB")
        .doesNotContainPattern("node-1 +a +[cde] .* GB");
  }

  private static void aLostRelayIsNamedFirst(ScriptedMesh mesh) throws Exception {
    mesh.kill(3);
    mesh.eventually(() ->
        assertThat(mesh.admin(1, "problems").toString())
            .contains("node-4; it lies behind node node-3", "node-5; it lies behind node node-3"));
    String status = mesh.tryToOperate(1, "status").out();
    assertThat(status)
        .containsPattern("PROBLEM\\s+critical +node-3 .*the path ends at node node-2")
        .containsPattern("warning +e +no node of site e");
    assertThat(mesh.operate(1, "site", "ls").out()).contains("way-ends").doesNotContain("cut-off");
    mesh.restart(3);
    mesh.awaitMembers();
    mesh.awaitHolders(Digits.MODEL, 1);
  }

  /** The only way from node-5 to node-1 has its last relay in another zone. */
  private static void residencyBindsEachRelay(ScriptedMesh mesh, Digits digits) throws Exception {
    mesh.operate(1, "model", "load", Digits.MODEL);
    mesh.operate(1, "model", "unload", Digits.MODEL, "--on", "node-5");
    mesh.awaitHolders(Digits.MODEL, 1);
    mesh.apply(1, ZONES);
    mesh.eventually(
        () -> assertThat(digits.send(5, 0).text()).contains("node-2", "residencyZones"));
    mesh.eventually(() ->
        assertThat(mesh.tryToOperate(5, "status").out())
            .contains(
                "4 usable of 5", "the path ends at node node-3, because node node-2 may not"));
    setLink(mesh, 1, 5, true);
    mesh.eventually(() -> digits.classify(3, 0));
    mesh.awaitOutput(3, "path to node-1: via node-4, node-5", "model", "explain", Digits.MODEL);
    assertThat(longestMillis(mesh, digits, 3, 3)).as("the longer way").isBetween(120L, 150L);
    mesh.apply(1, "{kind: Route, name: eu, spec: {models: digits, residencyZones: [eu, us]}}");
    awaitTwoLinks(mesh, digits);
  }

  /** Node-3 is at neither end of the link between a and b. */
  private static void aSpentCapInTheMiddleIsAvoided(ScriptedMesh mesh, Digits digits)
      throws Exception {
    awaitTwoLinks(mesh, digits);
    String capped =
        "{kind: Site, name: a, spec: {tier: edge, region: r, residencyZone: eu, links: [%s]}}";
    mesh.apply(1, capped.formatted("{to: b, monthlyCapGb: 0}, {to: e, monthlyCapGb: 9}"));
    mesh.awaitOutput(3, "path to node-1: via node-4, node-5", "model", "explain", Digits.MODEL);
    mesh.apply(1, capped.formatted("{to: b, monthlyCapGb: 0}, {to: e, monthlyCapGb: 0}"));
    mesh.operate(5, "model", "load", Digits.MODEL);
    mesh.awaitOutput(3, "node-1 .*monthly cap spent", "model", "explain", Digits.MODEL);
  }

  /** Gossip stays fast, so the lists promise what the way does not keep. */
  private static void aRelayThatHoldsUpCallsIsAvoided(ScriptedMesh mesh, Digits digits)
      throws Exception {
    mesh.world()
        .network()
        .delayTcp(mesh.node(1).host(), mesh.node(2).host(), Duration.ofMillis(80));
    assertThat(longestMillis(mesh, digits, 3, 30)).isGreaterThan(240);
    assertThat(longestMillis(mesh, digits, 3, 10)).isLessThan(150);
    mesh.world().network().delayTcp(mesh.node(1).host(), mesh.node(2).host(), Duration.ZERO);
    awaitTwoLinks(mesh, digits);
  }

  private static void aRingGoesAroundFaults(ScriptedMesh mesh, Digits digits) throws Exception {
    setLink(mesh, 1, 2, false);
    assertThat(longestMillis(mesh, digits, 3, 20)).as("pause after a cut").isLessThan(2_000);
    setLink(mesh, 1, 2, true);
    awaitTwoLinks(mesh, digits);

    // Both ends still list this link, so node-2 looks like a relay that drops what it should pass.
    mesh.world().network().blockTcp(mesh.node(1).host(), mesh.node(2).host(), true);
    assertThat(longestMillis(mesh, digits, 3, 3)).isLessThan(2_000);
    assertThat(longestMillis(mesh, digits, 3, 60)).as("only probes try it again").isLessThan(150);
    mesh.world().network().blockTcp(mesh.node(1).host(), mesh.node(2).host(), false);
  }

  private static void aSlowLinkIsLeft(ScriptedMesh mesh, Digits digits) {
    mesh.world().network().links().latency("node-1", "node-5", Duration.ofMillis(300).toNanos());
    longestMillis(mesh, digits, 5, 25);
    long millis = longestMillis(mesh, digits, 5, 10);
    mesh.world().network().links().latency("node-1", "node-5", Duration.ofMillis(20).toNanos());
    assertThat(millis).isLessThan(200);
  }

  private static void awaitTwoLinks(ScriptedMesh mesh, Digits digits) throws Exception {
    mesh.eventually(() -> assertThat(longestMillis(mesh, digits, 3, 2)).isLessThan(110));
  }

  /** Sends requests, which must all succeed, and returns the time of the slowest. */
  private static long longestMillis(ScriptedMesh mesh, Digits digits, int entry, int requests) {
    World world = mesh.world();
    long longest = 0;
    for (int i = 0; i < requests; i++) {
      Duration start = world.now();
      digits.classify(entry, i);
      longest = Math.max(longest, world.now().minus(start).toMillis());
      world.pass(Duration.ofMillis(500));
    }
    world.journal().note("the slowest of %d requests took %d ms".formatted(requests, longest));
    return longest;
  }

  private static void setLink(ScriptedMesh mesh, int one, int other, boolean works) {
    mesh.world().network().links().loss("node-" + one, "node-" + other, works ? 0 : 1);
    mesh.world().network().links().loss("node-" + other, "node-" + one, works ? 0 : 1);
  }
}
