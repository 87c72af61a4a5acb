// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.JoinText;
import io.rhizome.node.policy.follower.FollowerPolicyStore;
import io.rhizome.node.policy.quorum.PolicyCopyFile;
import io.rhizome.store.state.Seal;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The fleet guide with the office h and the ships a to d. The ships hold votes at first, because no
 * document prices their links. The ship d is added by command, and c misses a rollout. Node 8 on d
 * and node 9 on b are no founders, so the excerpts of other ships lack their enrollments.
 */
final class FleetDutiesScenario implements Scenario {
  private static final List<Integer> OFFICE = List.of(1, 2, 3);
  private static final int SHIP_C = 7;

  private static final String FLEET =
      """
      kind: Site
      name: h
      spec: {tier: core, region: land}
      ---
      kind: Site
      name: ships
      spec: {sites: "*", tier: edge, region: sea, policyExcerpt: true, uplink: {pricePerGb: 8, monthlyCapGb: 100}}
      ---
      kind: Placement
      name: on-board
      spec: {model: "*", nodes: tier = "edge", replicas: {min: 2, per: site}}
      """;

  private static final String REQUEST =
      """
      {"inputs": [{"name": "x", "datatype": "FP32", "shape": [1], "data": [1]}]}
      """;

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "h", "h", "h", "a", "a", "b", "c")) {
      mesh.start();
      moveAllVotesToShips(mesh);
      mesh.apply(1, FLEET);
      addShip(mesh);
      mesh.eventually(() -> assertThat(mesh.voters()).isEqualTo(OFFICE));
      mistypedCommandsSaySo(mesh);
      mesh.pushBuiltIn(1, "timer", "m", "--param", "service_millis=1");
      mesh.eventually(
          () -> assertThat(mesh.copies(1, "m", 1, "READY")).containsExactly(1, 4, 5, 6, 7, 8));
      theOfficeHearsOfAShipsProblemWithoutAskingIt(mesh);
      aRolloutByShareCatchesUpWithAShipThatWasAway(mesh);
      aShipHoldsAnExcerptAndFetchesTheRest(mesh);
      aNodeJoinsThroughAShip(mesh);
      aShipKeepsNoEnrollmentThatAnOperatorHasChanged(mesh);
      aBundleBringsOnlyTheExcerptOfItsShip(mesh);
      shipsServeEachOtherAndRecoverWithoutTheOffice(mesh);

      mesh.operate(1, "site", "rm", "a");
      assertThat(mesh.json(1, "site", "ls").findValuesAsText("site"))
          .containsExactly("b", "c", "d", "h");
      // Three ships are no leaves.
      mesh.eventually(() -> assertThat(savedPolicy(mesh, 8)).isEqualTo(savedPolicy(mesh, 1)));
    }
  }

  private static void moveAllVotesToShips(ScriptedMesh mesh) throws Exception {
    for (int node : OFFICE) {
      mesh.stop(node);
      mesh.awaitVoters(3);
    }
    mesh.restart(OFFICE);
    mesh.eventually(() -> assertThat(mesh.voters()).hasSize(3).doesNotContainAnyElementsOf(OFFICE));
  }

  private static void addShip(ScriptedMesh mesh) throws Exception {
    int ship = mesh.enroll("d", mesh.operate(1, "site", "add", "d", "--no-wait").out().strip());
    assertThat(mesh.tryToOperate(1, "site", "add", "d", "--expires", "10s").err())
        .contains("node-8 has joined, but has not started yet", "waiting for 1 node(s) of site d");
    mesh.startJoined(ship);
    assertThat(mesh.operate(1, "site", "add", "d").out()).isEmpty();
    assertThat(mesh.operate(1, "token", "ls").out()).doesNotContain("site=d");
    mesh.awaitOutput(1, "certificate_serial", "status", "--on", "node-8", "--json");
  }

  private static void mistypedCommandsSaySo(ScriptedMesh mesh) throws Exception {
    assertThat(mesh.tryToOperate(1, "site", "rm", "h", "--force").err())
        .contains("3 of the 3 votes");
    assertThat(mesh.voters()).isEqualTo(OFFICE);

    assertThat(mesh.operate(1, "policy", "status").out()).doesNotContain("WARNING");
    mesh.operate(1, "site", "add", "typo", "--no-wait");
    assertThat(mesh.operate(1, "token", "ls").out()).contains("site=typo");
    mesh.operate(1, "site", "rm", "typo");
    assertThat(mesh.operate(1, "token", "ls").out()).doesNotContain("site=typo");

    assertThat(mesh.operate(1, "site", "ls", "--filter", "a*").out()).contains("no site has 'a*'");
    assertThat(mesh.operate(1, "node", "ls", "--filter", "sit=a").out())
        .contains("no node matches 'sit=a'");
    assertThat(mesh.operate(1, "status", "--kind", "site-absen").err())
        .contains("did you mean 'site-absent'");
  }

  private static void theOfficeHearsOfAShipsProblemWithoutAskingIt(ScriptedMesh mesh)
      throws Exception {
    mesh.operate(1, "node", "pause", "--on", "node-5");
    mesh.awaitOutput(1, "node-5 .*paused", "status", "--site", "a");
    mesh.world().pass(Duration.ofMinutes(3));
    mesh.awaitOutput(2, "node-5 .*paused", "status");
    assertThat(mesh.admin(4, "problems").findValuesAsText("kind")).containsExactly("node-paused");
    mesh.operate(1, "node", "resume", "--on", "node-5");
  }

  private static void aRolloutByShareCatchesUpWithAShipThatWasAway(ScriptedMesh mesh)
      throws Exception {
    mesh.stop(SHIP_C);
    mesh.awaitOutput(
        1, "PROBLEMS\\nc +away +0 of 1 +20.* m v1 .* of 100 GB +site-absent", "site", "ls");
    mesh.operate(
        1,
        "rollout",
        "start",
        "m",
        "--wave",
        "60%",
        "--percent",
        "50",
        "--duration",
        "1s",
        "--min-requests",
        "10",
        "--compare",
        "none");
    mesh.pushBuiltIn(1, "timer", "m", "--param", "service_millis=0.5");
    mesh.eventually(() -> {
      for (int node : List.of(1, 4, 6, 8)) {
        for (int i = 0; i < 4; i++) {
          ScriptedMesh.succeeded(mesh.infer(node, "m", REQUEST, ScriptedMesh.LIMIT));
        }
      }
      assertThat(mesh.admin(1, "rollouts").at("/rollouts/0/phase").asText()).isEqualTo("COMPLETED");
    });
    assertThat(mesh.admin(1, "rollouts").at("/rollouts/0/waves/0/sites")).hasSize(3);
    mesh.restart(SHIP_C);
    mesh.eventually(
        () -> assertThat(mesh.copies(1, "m", 2, "READY")).containsExactly(1, 4, 5, 6, 7, 8));
  }

  static PolicySnapshot savedPolicy(ScriptedMesh mesh, int node) throws IOException {
    StateDirectory files = StateDirectory.inspect(mesh.node(node).directory(), Seal.PLAIN);
    return FollowerPolicyStore.savedImage(PolicyCopyFile.copyIn(files.in("policy"))).snapshot();
  }

  private static void aShipHoldsAnExcerptAndFetchesTheRest(ScriptedMesh mesh) throws Exception {
    mesh.operate(4, "token", "create");
    assertThat(mesh.json(4, "policy", "ls")).isEqualTo(mesh.json(1, "policy", "ls"));
    assertThat(mesh.json(4, "policy", "ls").findValuesAsText("kind"))
        .contains("Token", "Certificate");
    assertThat(savedPolicy(mesh, 4).resources().keySet())
        .extracting(ResourceKey::kind)
        .contains("Excerpt", "Node")
        .doesNotContain("Token", "Certificate");
    assertThat(savedPolicy(mesh, 8).list("Certificate")).hasSize(1);
    assertThat(savedPolicy(mesh, 4).list("Node")).hasSize(7);
    assertThat(savedPolicy(mesh, 8).list("Node")).hasSize(8);
  }

  private static void aNodeJoinsThroughAShip(ScriptedMesh mesh) throws Exception {
    var token =
        JoinText.parse(mesh.operate(6, "token", "create", "--label", "site=b").out().strip());
    assertThat(token.getSeeds(0).getAddress()).startsWith(mesh.node(6).address() + ":");
    mesh.join("b", JoinText.of(token.toBuilder().clearSeeds().addSeeds(token.getSeeds(0)).build()));
    mesh.eventually(() -> assertThat(savedPolicy(mesh, 9).list("Node")).hasSize(8));
  }

  private static void aShipKeepsNoEnrollmentThatAnOperatorHasChanged(ScriptedMesh mesh)
      throws Exception {
    mesh.apply(
        4,
        """
        kind: Placement
        name: far
        spec: {model: far, nodes: site = "d", replicas: {min: 1}}
        """);
    mesh.pushBuiltIn(8, "timer", "far", "--param", "service_millis=1");
    mesh.eventually(() -> inferFar(mesh));
    assertThat(mesh.copies(1, "far", 1, "READY")).containsExactly(8);

    mesh.operate(1, "node", "rights", "node-8", "node-9", "--no-vote");
    for (int second = 0; second < 45; second += 3) {
      mesh.world().pass(Duration.ofSeconds(3));
      inferFar(mesh);
    }

    assertThat(savedPolicy(mesh, 4).list("Node")).hasSize(7);
    assertThat(mesh.operate(9, "node", "rights", "node-8").out()).contains("no vote");
  }

  private static void inferFar(ScriptedMesh mesh) throws Exception {
    ScriptedMesh.succeeded(mesh.infer(9, "far", REQUEST, ScriptedMesh.LIMIT));
  }

  private static void aBundleBringsOnlyTheExcerptOfItsShip(ScriptedMesh mesh) throws Exception {
    Path excerpt = mesh.world().directory().resolve("excerpt.bundle");
    Path whole = excerpt.resolveSibling("whole.bundle");
    mesh.mesh().uplink("b").loss(1);
    mesh.apply(1, "{kind: Tenant, name: by-hand, spec: {}}");
    mesh.operate(1, "bundle", "write", excerpt.toString(), "--site", "b");
    mesh.operate(1, "bundle", "write", whole.toString(), "--site", "b", "--whole-policy");

    String ca = mesh.mesh().operatorKey().resolveSibling("ca.pem").toString();
    new Program(
            mesh.world(),
            mesh.node(6).host(),
            List.of(
                "bundle", "import", excerpt.toString(), "--node", mesh.node(6).entry(), "--ca", ca))
        .await(ScriptedMesh.LIMIT)
        .orThrow();

    for (int node : List.of(6, 9)) {
      mesh.eventually(
          () -> assertThat(savedPolicy(mesh, node).get("Tenant", "by-hand")).isPresent());
      assertThat(savedPolicy(mesh, node).list("Node")).hasSize(8);
    }
    // The whole policy has the certificate of ship d too.
    assertThat(Files.size(excerpt)).isLessThan(Files.size(whole) - 10_000);
    mesh.mesh().uplink("b").loss(0);
    mesh.eventually(() -> inferFar(mesh));
  }

  private static void shipsServeEachOtherAndRecoverWithoutTheOffice(ScriptedMesh mesh)
      throws Exception {
    assertThat(savedPolicy(mesh, 8).list("Node")).hasSize(8);
    assertThat(mesh.json(4, "node", "ls").findValuesAsText("name")).contains("node-8", "node-9");
    mesh.eventually(() -> mesh.operate(4, "status", "--on", "node-9"));
    mesh.world().pass(Duration.ofSeconds(15));

    OFFICE.forEach(mesh::kill);
    // They forget the enrollments that they have learned.
    List.of(5, 8, 9).forEach(mesh::kill);
    mesh.restart(List.of(5, 8, 9));
    mesh.eventually(() -> inferFar(mesh));
    mesh.eventually(
        () -> ScriptedMesh.succeeded(mesh.infer(5, "far", REQUEST, ScriptedMesh.LIMIT)));
    mesh.eventually(() -> assertThat(mesh.json(5, "policy", "ls", "Node")).hasSize(9));
    mesh.eventually(() -> assertThat(mesh.json(6, "policy", "ls", "Node")).hasSize(9));
    assertThat(mesh.tryToOperate(5, "token", "ls").err()).contains("at a leaf", "head office");
    assertThat(mesh.tryToOperate(6, "policy", "recover", "--from", "node-6").err())
        .contains("--from-excerpt");

    assertThat(
            mesh.tryToOperate(6, "policy", "recover", "--from", "node-6", "--from-excerpt").err())
        .contains("--expel-unknown");
    mesh.eventually(() ->
        mesh.operate(
            6, "policy", "recover", "--from", "node-6", "--from-excerpt", "--expel-unknown"));
    mesh.restart(OFFICE);
    mesh.eventually(() -> assertThat(mesh.voters()).isEqualTo(OFFICE));
    assertThat(mesh.json(1, "policy", "ls").findValuesAsText("kind"))
        .contains("Node", "Placement")
        .doesNotContain("Excerpt", "Token");
    assertThat(mesh.json(1, "policy", "ls", "Node")).hasSize(9);
    mesh.eventually(() -> assertThat(savedPolicy(mesh, 6).isExcerpt()).isTrue());
  }
}
