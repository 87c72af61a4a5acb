// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** The operator's key changes three times while a ship is away, and the office is then restored. */
final class KeyChangeScenario implements Scenario {
  private static final int OFFICE = 1;
  private static final int SHIP = 2;
  private static final String REQUEST =
      "{\"inputs\": [{\"name\": \"x\", \"datatype\": \"FP32\", \"shape\": [1], \"data\": [1]}]}";

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "s")) {
      mesh.start();
      for (String model : List.of("logbook", "doubted")) {
        mesh.pushBuiltIn(SHIP, "echo", model);
        mesh.awaitHolders(model, 1);
      }
      mesh.operate(OFFICE, "token", "create");
      Path policy = mesh.node(OFFICE).directory().resolve("policy");
      Path backup = world.directory().resolve("backup-of-policy");
      mesh.stop(OFFICE);
      copyWithoutLog(policy, backup);
      mesh.restart(OFFICE);
      mesh.awaitHolders("doubted", 1);

      aRoutineChangeAndARecoveryKeepAllModels(mesh);
      aLeakKeepsOnlyWhatIsConfirmed(mesh);

      mesh.stop(OFFICE);
      Files.move(policy, world.directory().resolve("lost-office"));
      copyWithoutLog(backup, policy);
      mesh.restart(OFFICE);
      theRestoredOfficeTakesTheShipsPolicy(mesh);
    }
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "a", "a")) {
      threeVotersAreRestoredTogether(mesh);
    }
  }

  private static void threeVotersAreRestoredTogether(ScriptedMesh mesh) throws Exception {
    mesh.start();
    mesh.all().forEach(mesh::stop);
    for (int i : mesh.all()) {
      Files.move(
          mesh.node(i).directory().resolve("policy/raft"),
          mesh.world().directory().resolve("log-" + i));
    }
    mesh.restart(mesh.all());
    mesh.awaitOutput(OFFICE, "has no log", "status");
    mesh.awaitOutput(OFFICE, "policy recover --from", "policy", "status");
    mesh.operate(OFFICE, "policy", "recover", "--from", "node-1");
    mesh.awaitVoters(3);
  }

  private static void aRoutineChangeAndARecoveryKeepAllModels(ScriptedMesh mesh) throws Exception {
    mesh.stop(SHIP);
    Program unconfirmed = mesh.tryToOperate(OFFICE, "operator", "replace", "second");
    ScriptedMesh.assertFailed(unconfirmed);
    assertThat(unconfirmed.out())
        .contains(
            "keeps logbook version 1",
            "unverified, as reported by node-2",
            "keeps Token/",
            "node-2 is away");
    mesh.operate(OFFICE, "operator", "replace", "second", "--yes");
    assertThat(mesh.operate(OFFICE, "operator", "replace", "second", "--yes").out())
        .contains("nothing has changed");
    mesh.operate(OFFICE, "policy", "recover", "--from", "node-1", "--force");
    // An interrupted command has left its new key enrolled.
    mesh.operate(OFFICE, "operator", "add", "third", "--key", mesh.mesh().operatorKey() + ".next");
    mesh.operate(OFFICE, "operator", "replace", "third", "--yes");
    assertThat(mesh.json(OFFICE, "token", "ls").findValuesAsText("uses")).containsExactly("1");

    mesh.restart(SHIP);
    SiteDocuments sites = new SiteDocuments(mesh);
    sites.writeSoon(OFFICE, "later");
    sites.awaitAt(List.of(SHIP), "later");
    mesh.stop(SHIP);
    mesh.restart(SHIP);
    mesh.awaitHolders("logbook", 1);
    mesh.awaitHolders("doubted", 1);
  }

  private static void aLeakKeepsOnlyWhatIsConfirmed(ScriptedMesh mesh) throws Exception {
    mesh.stop(SHIP);
    mesh.operate(OFFICE, "operator", "add", "stranger");
    assertThat(
            mesh.operate(
                    OFFICE,
                    "operator",
                    "replace",
                    "fourth",
                    "--leaked",
                    "--keep",
                    "logbook",
                    "--yes")
                .out())
        .contains(
            "revokes Operator/stranger", "keeps logbook", "signature of doubted", "deletes Token/");
    assertThat(mesh.json(OFFICE, "operator", "ls").findValuesAsText("name"))
        .containsExactly("fourth");
    assertThat(mesh.json(OFFICE, "token", "ls")).isEmpty();
    String first = mesh.world().directory().resolve("after-leak.bundle").toString();
    String second = mesh.world().directory().resolve("after-review.bundle").toString();
    assertThat(mesh.operate(OFFICE, "bundle", "write", first, "--site", "s").err())
        .contains("doubted:1")
        .doesNotContain("logbook");
    mesh.operate(OFFICE, "model", "sign", "doubted:1", "--signed-by", "third");
    mesh.operate(OFFICE, "bundle", "write", second, "--site", "s");

    mesh.stop(OFFICE);
    mesh.restart(SHIP);
    assertThat(mesh.operate(SHIP, "bundle", "import", first).out())
        .contains("doubted")
        .doesNotContain("logbook");
    mesh.stop(SHIP);
    mesh.restart(SHIP);
    mesh.eventually(() -> assertThat(statusOf(mesh, "logbook")).isEqualTo(200));
    assertThat(statusOf(mesh, "doubted")).isNotEqualTo(200);
    mesh.operate(SHIP, "bundle", "import", second);
    mesh.eventually(() -> assertThat(statusOf(mesh, "doubted")).isEqualTo(200));
    mesh.restart(OFFICE);
  }

  private static void theRestoredOfficeTakesTheShipsPolicy(ScriptedMesh mesh) throws Exception {
    mesh.awaitOutput(OFFICE, "policy recover --from node-1", "status");
    mesh.awaitOutput(OFFICE, "policy recover --from node-1", "policy", "status");
    assertThat(mesh.operate(OFFICE, "policy", "recover", "--from", "node-1").err())
        .contains("of node-2");
    assertThat(mesh.operate(OFFICE, "policy", "recover", "--from", "node-1").out())
        .contains("already");
    SiteDocuments sites = new SiteDocuments(mesh);
    sites.writeSoon(SHIP, "restored");
    for (int i : mesh.all()) {
      mesh.eventually(() ->
          assertThat(mesh.admin(i, "policy").findValuesAsText("name"))
              .contains("later", "restored"));
      assertThat(mesh.json(i, "operator", "ls").findValuesAsText("name")).containsExactly("fourth");
    }
    mesh.eventually(() -> assertThat(mesh.admin(OFFICE, "problems").get("problems")).isEmpty());
  }

  private static int statusOf(ScriptedMesh mesh, String model) {
    return mesh.infer(SHIP, model, REQUEST, Duration.ofSeconds(10)).status();
  }

  private static void copyWithoutLog(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file :
          files.filter(each -> !each.startsWith(from.resolve("raft"))).sorted().toList()) {
        Files.copy(file, to.resolve(from.relativize(file)), StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
  }
}
