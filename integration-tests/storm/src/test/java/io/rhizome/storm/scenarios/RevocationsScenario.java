// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;

/** Revocations hold through a recovery and without a majority, and policy catches up with them. */
final class RevocationsScenario implements Scenario {
  private static final int DESKTOP = 1;
  private static final int LAPTOP = 2;
  private static final String PENDING = "the revocation holds at this node and spreads";

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "a")) {
      mesh.start();
      aDeletionThatARecoveryMissedReturnsWithTheDesktop(mesh);
    }
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "a", "a", "a", "a")) {
      mesh.start();
      revocationsSpreadWithoutAMajority(mesh);
    }
  }

  private static void aDeletionThatARecoveryMissedReturnsWithTheDesktop(ScriptedMesh mesh)
      throws Exception {
    assertThat(mesh.voters()).containsExactly(DESKTOP);
    mesh.operate(DESKTOP, "operator", "recovery-code");
    // Operators are listed in the order of their enrollments.
    String oldCode = mesh.json(DESKTOP, "operator", "ls").findValuesAsText("id").get(1);
    String key = createKey(mesh, DESKTOP, "leaked");
    awaitStatus(mesh, List.of(LAPTOP), key, 200);
    mesh.stop(LAPTOP);
    String lateKey = createKey(mesh, DESKTOP, "late");
    String backup = mesh.world().directory().resolve("revocations.backup").toString();
    mesh.operate(DESKTOP, "policy", "backup", backup);
    mesh.operate(DESKTOP, "key", "rm", "leaked");
    mesh.operate(DESKTOP, "key", "rm", "late");
    mesh.operate(DESKTOP, "operator", "recovery-code");
    String signIn = signIn(mesh);
    mesh.operate(DESKTOP, "console", "--revoke", signIn);
    mesh.kill(DESKTOP);

    mesh.restart(LAPTOP);
    mesh.eventually(() -> mesh.operate(LAPTOP, "policy", "recover", "--from", "node-2"));
    awaitStatus(mesh, List.of(LAPTOP), key, 200);
    mesh.restart(DESKTOP);

    // The desktop takes the laptop's policy, which has the key, and still never accepts it.
    mesh.eventually(() -> {
      if (status(mesh, DESKTOP, key) == 200) {
        throw new IOException("the desktop has accepted the deleted key");
      }
      assertThat(mesh.admin(DESKTOP, "policy/status").get("epoch").asLong()).isEqualTo(1);
      assertThat(mesh.operate(DESKTOP, "policy", "audit").out())
          .contains("recover:", "delete ApiKey/" + key.split("\\.", -1)[1], "Revoked/sign-in");
    });
    awaitStatus(mesh, mesh.all(), key, 401);

    // The old recovery code ended together with another change, which only an operator may repeat.
    mesh.eventually(() -> assertThat(problems(mesh, LAPTOP)).contains("revocation-uncommitted"));
    assertThat(mesh.json(LAPTOP, "operator", "ls").findValuesAsText("id")).doesNotContain(oldCode);
    assertThat(mesh.operate(LAPTOP, "policy", "reconcile", "--yes").out())
        .contains("Operator/" + oldCode, "will stop working", "rhizome operator recovery-code")
        .doesNotContain("ApiKey/");
    mesh.eventually(() -> assertThat(problems(mesh, LAPTOP)).doesNotContain("uncommitted"));

    assertThat(mesh.operate(LAPTOP, "policy", "restore", backup, "--credentials").err())
        .contains("stays deleted");
    awaitStatus(mesh, mesh.all(), lateKey, 401);
  }

  private static String signIn(ScriptedMesh mesh) {
    return Pattern.compile("--revoke (\\w{52})")
        .matcher(mesh.operate(DESKTOP, "console").err())
        .results()
        .findFirst()
        .orElseThrow()
        .group(1);
  }

  private static void revocationsSpreadWithoutAMajority(ScriptedMesh mesh) throws Exception {
    String key = createKey(mesh, 1, "leaked");
    awaitStatus(mesh, mesh.all(), key, 200);
    List<Integer> away = mesh.voters().subList(0, 2);
    int voter = mesh.voters().get(2);
    int entry = mesh.withRole("FOLLOWER").get(0);
    int stolen = mesh.withRole("FOLLOWER").get(1);
    away.forEach(mesh::kill);

    assertThat(mesh.tryToOperate(entry, "key", "rm", "leaked").err()).contains(PENDING);
    assertThat(status(mesh, entry, key)).isEqualTo(401);
    mesh.world().pass(Duration.ofSeconds(2));
    assertThat(status(mesh, voter, key)).isEqualTo(401);
    assertThat(status(mesh, stolen, key)).isEqualTo(401);
    assertThat(mesh.operate(voter, "key", "ls").out()).doesNotContain("leaked");

    String name = mesh.node(stolen).name();
    assertThat(mesh.tryToOperate(entry, "node", "revoke", name, "--reason", "stolen").err())
        .contains(PENDING);
    mesh.eventually(() -> assertThat(mesh.operate(voter, "node", "ls").out()).doesNotContain(name));
    mesh.eventually(() -> assertThat(problems(mesh, stolen)).contains("revoked: stolen"));

    // Only the entry's disk has the revocations when the majority returns.
    List.of(voter, entry, stolen).forEach(mesh::kill);
    mesh.restart(entry);
    assertThat(status(mesh, entry, key)).isEqualTo(401);
    mesh.restart(away);
    awaitStatus(mesh, away, key, 401);
    mesh.eventually(
        () -> assertThat(mesh.operate(entry, "policy", "audit").out()).contains("stolen"));
    assertThat(mesh.operate(entry, "policy", "reconcile").out()).contains("lacks no revocation");

    mesh.eventually(() -> assertThat(problems(mesh, entry)).contains("mesh-key-exposed"));
    mesh.operate(entry, "mesh", "rotate-key");
    mesh.eventually(() -> assertThat(problems(mesh, entry)).doesNotContain("mesh-key-exposed"));
  }

  private static String problems(ScriptedMesh mesh, int i) {
    return mesh.admin(i, "problems").toString();
  }

  private static String createKey(ScriptedMesh mesh, int i, String name) {
    return mesh.operate(i, "key", "create", name).out().strip();
  }

  private static int status(ScriptedMesh mesh, int i, String key) {
    String url = mesh.mesh().url(mesh.node(i), "/v2/models");
    return mesh.mesh().http().get(url, key, Duration.ofSeconds(10)).status();
  }

  private static void awaitStatus(ScriptedMesh mesh, List<Integer> nodes, String key, int expected)
      throws Exception {
    for (int i : nodes) {
      mesh.eventually(() -> assertThat(status(mesh, i, key)).isEqualTo(expected));
    }
  }
}
