// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.Http;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.List;

/**
 * A head office of one node has two ships, which get votes and the lead. The operator takes those
 * away. A third ship joins for one tenant and one model. In the end the head office is lost.
 *
 * <p>Threat model: a node with limited rights cannot "vote, lead or be followed without the right
 * to vote", "speak for another tenant or model", or "get a request, a job item or a model file
 * beyond them".
 */
final class RightsScenario implements Scenario {
  private static final int OFFICE = 1;
  private static final String REQUEST =
      "{\"inputs\": [{\"name\": \"x\", \"datatype\": \"FP32\", \"shape\": [1], \"data\": [1]}]}";

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "ship1", "ship2")) {
      mesh.start();
      takeTheVotesOfTheShips(mesh);
      mesh.apply(OFFICE, "{kind: Tenant, name: bridge, spec: {}}");
      String bridge =
          mesh.operate(OFFICE, "key", "create", "bridge", "--tenant", "bridge").out().strip();
      int ship = addALimitedShip(mesh);
      placementAndTransfersKeepToTheModels(mesh, ship);
      requestsKeepToTheTenant(mesh, ship, bridge);
      assertThat(mesh.voters()).containsExactly(OFFICE);
      recoverAtAShip(mesh, ship);
    }
  }

  private static void takeTheVotesOfTheShips(ScriptedMesh mesh) throws Exception {
    if (mesh.leader() == OFFICE) {
      mesh.stop(OFFICE);
      mesh.eventually(mesh::leader);
      mesh.restart(OFFICE);
      mesh.awaitVoters(3);
    }
    Program all = mesh.tryToOperate(OFFICE, "node", "rights", "--site", "*", "--no-vote");
    assertThat(all.err()).contains("no node that may vote would be left");

    String out = mesh.operate(OFFICE, "node", "rights", "--site", "ship*", "--no-vote").out();
    assertThat(out)
        .containsPattern("node-2 +ship1 +no vote")
        .containsPattern("node-3 +ship2 +no vote");
    mesh.awaitVoters(1);
    assertThat(mesh.voters()).containsExactly(OFFICE);
  }

  private static int addALimitedShip(ScriptedMesh mesh) throws Exception {
    String add = "site add ship3 --no-wait --no-vote --tenants bridge --models deck-*";
    int ship = mesh.join("ship3", mesh.operate(OFFICE, add.split(" ", -1)).out().strip());
    mesh.awaitMembers();
    assertThat(mesh.operate(OFFICE, "node", "ls").out())
        .containsPattern("node-4 .* no vote; tenants=bridge; models=deck-\\*");
    return ship;
  }

  private static void placementAndTransfersKeepToTheModels(ScriptedMesh mesh, int ship)
      throws Exception {
    Digits digits = new Digits(mesh);
    digits.push(OFFICE);
    mesh.apply(OFFICE, "{kind: Placement, name: all, spec: {model: digits, replicas: {min: 4}}}");
    mesh.awaitHolders(Digits.MODEL, 3);
    assertThat(mesh.copies(OFFICE, Digits.MODEL, 1, "READY")).doesNotContain(ship);
    assertThat(mesh.operate(OFFICE, "placement", "status").out()).contains("its rights");

    Program load = mesh.tryToOperate(ship, "model", "load", Digits.MODEL);
    ScriptedMesh.assertFailed(load);
    assertThat(load.err()).contains("its rights exclude model 'digits'");
    assertThat(digits.send(ship, 0).text())
        .contains("node node-4: its rights exclude model 'digits'");

    String push = "model push --engine echo --name payroll --input x:FP32[-1] --output y:FP32[-1]";
    Program refused = mesh.tryToOperate(ship, push.split(" ", -1));
    ScriptedMesh.assertFailed(refused);
    assertThat(refused.err()).contains("its rights exclude model 'payroll'", "node rights");
    mesh.pushBuiltIn(ship, "echo", "deck-cam");
    mesh.awaitHolders("deck-cam", 1);
    assertThat(infer(mesh, OFFICE, mesh.mesh().key("client"), "payroll").status()).isEqualTo(404);

    // The ship advertises a model that it may no longer serve.
    String name = mesh.node(ship).name();
    mesh.operate(OFFICE, "node", "rights", name, "--models", "deck-*,payroll");
    mesh.eventually(() -> mesh.pushBuiltIn(ship, "echo", "payroll"));
    mesh.eventually(() -> assertThat(mesh.copies(OFFICE, "payroll", 1, "READY")).contains(ship));
    mesh.operate(OFFICE, "node", "rights", name, "--models", "deck-*");
    mesh.eventually(
        () -> assertThat(mesh.copies(OFFICE, "payroll", 1, "READY")).doesNotContain(ship));
  }

  private static void requestsKeepToTheTenant(ScriptedMesh mesh, int ship, String bridge)
      throws Exception {
    String other = mesh.mesh().key("client");
    for (int entry : List.of(OFFICE, ship)) {
      assertThat(servedBy(infer(mesh, entry, bridge, "deck-cam"))).isEqualTo(ship);
      Http.Answer refused = infer(mesh, entry, other, "deck-cam");
      assertThat(refused.status()).isEqualTo(403);
      assertThat(refused.text()).contains("its rights exclude tenant 'default'");
    }

    // The only copy is of no use to other tenants, so placement adds one.
    mesh.apply(OFFICE, "{kind: Placement, name: cam, spec: {model: deck-cam}}");
    mesh.eventually(
        () -> assertThat(servedBy(infer(mesh, OFFICE, other, "deck-cam"))).isNotEqualTo(ship));

    mesh.operate(OFFICE, "node", "rights", mesh.node(ship).name(), "--tenants", "*");
    mesh.eventually(() -> ScriptedMesh.succeeded(infer(mesh, ship, other, "deck-cam")));
  }

  private static void recoverAtAShip(ScriptedMesh mesh, int follower) throws Exception {
    SiteDocuments sites = new SiteDocuments(mesh);
    sites.write(OFFICE, "before");
    sites.awaitAt(mesh.all(), "before");
    mesh.kill(OFFICE);
    mesh.world().pass(Duration.ofSeconds(10));

    assertThat(mesh.operate(2, "policy", "recover", "--from", "node-2").err())
        .contains("node-2 had no right to vote, and has it now");
    sites.writeSoon(3, "after");
    sites.awaitAt(List.of(2, 3, follower), "after");
    assertThat(mesh.operate(2, "node", "rights").out())
        .containsPattern("node-2 +ship1 +all")
        .containsPattern("node-3 +ship2 +no vote");
    assertThat(mesh.voters()).containsExactly(2);
  }

  private static Http.Answer infer(ScriptedMesh mesh, int entry, String key, String model) {
    String url = mesh.mesh().url(mesh.node(entry), "/v2/models/" + model + "/infer");
    return mesh.mesh().http().post(url, key, REQUEST, Duration.ofSeconds(10));
  }

  private static int servedBy(Http.Answer answer) {
    return ScriptedMesh.number(
        ScriptedMesh.succeeded(answer).at("/parameters/rhizome_served_by").asText());
  }
}
