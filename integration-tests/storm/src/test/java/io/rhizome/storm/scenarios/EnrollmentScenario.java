// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A node joins while the founder is gone and is then revoked. Another node misses a rotation of the
 * mesh key.
 */
final class EnrollmentScenario implements Scenario {
  private static final List<Integer> FIRST_NODES = List.of(1, 2, 3);
  private static final List<String> FIRST_NAMES = List.of("node-1", "node-2", "node-3");

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "a", "a")) {
      mesh.start();
      Digits digits = new Digits(mesh);
      digits.push(2);
      int joined = joinWhileTheFounderIsGone(mesh, digits);
      aRevokedNodeIsRejected(mesh, digits, joined);
      aRevokedNodeCannotRejoin(mesh, digits, joined);
      aNodeThatMissedAMeshKeyRotationRejoins(mesh, digits);
    }
  }

  private static int joinWhileTheFounderIsGone(ScriptedMesh mesh, Digits digits) throws Exception {
    Program created = mesh.operate(2, "token", "create", "--label", "region=eu,us");
    assertThat(created.err()).contains("rhizome join TOKEN DIR --label region=VALUE");
    String token = created.out().strip();
    mesh.kill(1);
    int i = mesh.join("a", token, "--label", "region=us");
    awaitServed(mesh, digits, i);
    assertThat(mesh.json(i, "node", "ls").toString()).contains("\"region\":\"us\"");
    mesh.restart(1);
    mesh.eventually(() -> assertThat(usable(mesh, 1)).contains(mesh.node(i).name()));

    String late = mesh.world().directory().resolve("late").toString();
    Program again = mesh.run("join", token, late, "--name", "late", "--label", "region=eu");
    ScriptedMesh.assertFailed(again);
    assertThat(again.err()).contains("token is used up").doesNotContain(token);
    return i;
  }

  private static void aRevokedNodeIsRejected(ScriptedMesh mesh, Digits digits, int i)
      throws Exception {
    mesh.awaitVoters(FIRST_NODES.size());
    mesh.operate(i, "node", "health");
    infer(mesh, digits, i).orThrow();
    mesh.operate(2, "node", "revoke", mesh.node(i).name(), "--reason", "stolen");
    // The command's last commit is the new mesh key.
    long withNewKey = policyVersion(mesh, 2);

    mesh.eventually(() -> ScriptedMesh.assertFailed(infer(mesh, digits, i)));
    for (int asked : FIRST_NODES) {
      mesh.eventually(() -> assertThat(usable(mesh, asked)).hasSameElementsAs(FIRST_NAMES));
      awaitServed(mesh, digits, asked);
      mesh.eventually(
          () -> assertThat(policyVersion(mesh, asked)).isGreaterThanOrEqualTo(withNewKey));
    }
    assertThat(policyVersion(mesh, i)).isLessThan(withNewKey);
    mesh.eventually(() -> assertWarnsOfRevocation(mesh, i));
    ScriptedMesh.assertFailed(mesh.tryToOperate(i, "node", "health"));
  }

  private static void aRevokedNodeCannotRejoin(ScriptedMesh mesh, Digits digits, int i)
      throws IOException {
    mesh.kill(i);
    mesh.restart(i);
    assertThat(infer(mesh, digits, i).err()).contains("revoked: stolen");
    assertWarnsOfRevocation(mesh, i);
    assertThat(usable(mesh, 2)).hasSameElementsAs(FIRST_NAMES);
    assertThat(mesh.json(2, "policy", "audit").toString()).contains("Revoked/");
    mesh.kill(i);
  }

  private static void aNodeThatMissedAMeshKeyRotationRejoins(ScriptedMesh mesh, Digits digits)
      throws Exception {
    mesh.kill(3);
    mesh.operate(2, "mesh", "rotate-key");
    mesh.eventually(() -> assertThat(usable(mesh, 2)).doesNotContain("node-3"));
    mesh.restart(3);
    mesh.eventually(() -> assertThat(usable(mesh, 2)).contains("node-3"));
    awaitServed(mesh, digits, 3);
  }

  private static long policyVersion(ScriptedMesh mesh, int i) {
    return mesh.admin(i, "policy/status").get("version").asLong();
  }

  private static void assertWarnsOfRevocation(ScriptedMesh mesh, int i) throws IOException {
    assertThat(mesh.json(i, "status").get("warnings").toString()).contains("revoked: stolen");
  }

  private static Program infer(ScriptedMesh mesh, Digits digits, int entry) {
    return mesh.tryToOperate(
        entry,
        "infer",
        Digits.MODEL,
        "--input",
        digits.requestFile().toString(),
        "--api-key",
        mesh.mesh().key("client"));
  }

  private static void awaitServed(ScriptedMesh mesh, Digits digits, int entry) throws Exception {
    mesh.eventually(() -> digits.classify(entry, 0));
  }

  private static List<String> usable(ScriptedMesh mesh, int asked) {
    List<String> nodes = new ArrayList<>();
    for (JsonNode node : mesh.admin(asked, "mesh").get("nodes")) {
      if (List.of("ALIVE", "SUSPECT").contains(node.at("/info/status").asText())) {
        nodes.add(node.get("name").asText());
      }
    }
    return nodes;
  }
}
