// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.activities.Certificates;
import io.rhizome.storm.jvm.Host;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** The office h provisions the ship s twice, replaces a box of it, and changes a lost CA. */
final class SiteCareScenario implements Scenario {
  private static final String SHIP = "rhizome-at-s.local";
  private static final String OFFICE = "rhizome-at-h.local";

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "h")) {
      mesh.start();
      provisioningRunsTwice(mesh);
      aDeadBoxIsReplaced(mesh);
      bothAuthoritiesWorkUntilASiteSwitches(mesh);
      aSiteRenewsAlthoughItsClocksAreDaysApart(mesh);
    } finally {
      Host.current().clockError(Duration.ZERO);
    }
  }

  private static void provisioningRunsTwice(ScriptedMesh mesh) throws Exception {
    String token = type(mesh, "site add s --nodes 2 --no-vote --no-wait").out();
    assertThat(type(mesh, "site add s --nodes 2 --no-vote --no-wait").out()).isEqualTo(token);
    mesh.join("s", token.strip());
    mesh.join("s", token.strip());
    assertThat(type(mesh, "site add s --nodes 2").err()).contains("is ready", SHIP);
    String box = mesh.node(2).directory().toString();
    for (String again : List.of(token.strip(), "")) {
      assertThat(mesh.run("join", again, box).orThrow().out()).contains("already joined as node-2");
    }
    assertThat(type(mesh, "status --on site=s").out())
        .containsSubsequence("== node-2", "node-2 (", "== node-3", "node-3 (");
    assertThat(refusal(mesh, "node logs --follow --on site=s"))
        .contains("name one of node-2, node-3");

    String other = type(mesh, "site add t --nodes 2 --no-wait").out().strip();
    assertThat(mesh.run("join", other, box).err()).contains("its labels are {site=s}");
    for (String name : List.of("t-a", "t-b")) {
      assertThat(joinUnnamed(mesh, other, name)).contains("joined as " + name + " ");
    }
    assertThat(refusal(mesh, "site add t --replace t-a")).contains("only its link");
    String replace = "site add t --replace t-a --force --no-wait";
    assertThat(joinUnnamed(mesh, type(mesh, replace).out().strip(), "spare"))
        .contains("joined as t-a ");
    assertThat(type(mesh, replace).out()).as("the new holder of the name stays").isEmpty();
    assertThat(type(mesh, "node ls").out()).contains("t-a");
    type(mesh, "site rm t");
  }

  private static String joinUnnamed(ScriptedMesh mesh, String token, String directory) {
    return mesh.run("join", token, mesh.world().directory().resolve(directory).toString())
        .orThrow()
        .out();
  }

  private static void aDeadBoxIsReplaced(ScriptedMesh mesh) throws Exception {
    assertThat(refusal(mesh, "site add s --replace node-3")).contains("is up");
    mesh.kill(3);
    mesh.awaitOutput(1, "s +degraded +1 of 2 +now .*node-absent", "site", "ls");
    assertThat(type(mesh, "site add s --replace node-3 --dry-run").err())
        .contains("will be retired");
    assertThat(type(mesh, "site add s --nodes 2").err()).contains("node-3 is away", "--replace");
    String token = type(mesh, "site add s --replace node-3 --no-wait").out();
    assertThat(type(mesh, "site add s --replace node-3 --no-wait").out()).isEqualTo(token);
    mesh.join("s", token.strip());
    assertThat(type(mesh, "site add s --nodes 2 --replace node-3").out()).isEmpty();
    assertThat(type(mesh, "node ls").out())
        .containsPattern("node-4 .* no vote")
        .doesNotContain("node-3");
    awaitTrust(mesh, authorities(mesh), 2, SHIP);
    awaitTrust(mesh, authorities(mesh), 4, SHIP);
    assertThat(Certificates.connect(authorities(mesh), mesh.node(4), OFFICE)).isNotNull();
  }

  private static void bothAuthoritiesWorkUntilASiteSwitches(ScriptedMesh mesh) throws Exception {
    Path file = authorities(mesh);
    Path old = Files.copy(file, file.resolveSibling("old.pem"));
    type(mesh, "mesh replace-ca --names example.org");
    Path both = Files.copy(file, file.resolveSibling("both.pem"));
    type(mesh, "mesh replace-ca --names a.example.org");
    assertThat(file).hasSameTextualContentAs(both);
    assertThat(type(mesh, "mesh replace-ca --switch h").out()).contains("old CA: s");
    type(mesh, "node certify node-2");
    mesh.world().pass(Duration.ofSeconds(10));
    assertThat(Certificates.connect(old, mesh.node(1), OFFICE)).isNotNull();
    awaitTrust(mesh, both, 1, OFFICE);
    awaitTrust(mesh, both, 2, SHIP);
    awaitTrust(mesh, old, 2, SHIP);
    assertThat(type(mesh, "node certify --due").out()).contains("no certificate is due");

    Files.delete(file.resolveSibling("ca.key"));
    assertThat(refusal(mesh, "node certify node-2")).contains("--switch 's'");
    mesh.stop(4);
    mesh.awaitOutput(1, "degraded", "site", "ls");
    assertThat(type(mesh, "mesh replace-ca --finish").err()).containsPattern("away.*node-4");
    type(mesh, "mesh replace-ca --finish");
    mesh.restart(4);
    awaitTrust(mesh, file, 4, mesh.node(4).address());
    assertThat(Certificates.connect(old, mesh.node(4), SHIP)).isNotNull();
    assertThat(type(mesh, "node certify --due").out()).contains("no certificate is due");
  }

  private static void aSiteRenewsAlthoughItsClocksAreDaysApart(ScriptedMesh mesh) throws Exception {
    mesh.stop(1);
    mesh.node(4).host().clockError(Duration.ofDays(5));
    mesh.eventually(() -> assertThat(mesh.admin(2, "problems").toString()).contains("clock-wrong"));
    mesh.node(4).host().clockError(Duration.ofDays(100));
    mesh.node(2).host().clockError(Duration.ofDays(95));
    Host.current().clockError(Duration.ofDays(95));
    awaitTrust(mesh, authorities(mesh), 2, SHIP);
    awaitTrust(mesh, authorities(mesh), 4, SHIP);
  }

  private static Path authorities(ScriptedMesh mesh) {
    return mesh.mesh().operatorKey().resolveSibling("ca.pem");
  }

  private static void awaitTrust(ScriptedMesh mesh, Path authorities, int node, String host)
      throws Exception {
    mesh.eventually(
        () -> assertThat(Certificates.connect(authorities, mesh.node(node), host)).isNull());
  }

  private static Program type(ScriptedMesh mesh, String command) {
    return mesh.operate(1, command.split(" ", -1));
  }

  private static String refusal(ScriptedMesh mesh, String command) {
    Program refused = mesh.tryToOperate(1, command.split(" ", -1));
    ScriptedMesh.assertFailed(refused);
    return refused.err();
  }
}
