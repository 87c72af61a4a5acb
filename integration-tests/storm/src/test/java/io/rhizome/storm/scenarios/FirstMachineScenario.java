// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The first of two machines is lost with the only vote and the operator's key. The second goes on
 * with the recovery code alone. The first then returns, and takes its own policy for current.
 */
final class FirstMachineScenario implements Scenario {
  private static final int DESKTOP = 1;
  private static final int LAPTOP = 2;

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "a")) {
      returnsAsAFollower(mesh);
    }
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "a")) {
      staysOutOnceRetired(mesh);
    }
  }

  private static void returnsAsAFollower(ScriptedMesh mesh) throws Exception {
    mesh.start();
    assertThat(mesh.operate(LAPTOP, "status").out()).contains("only one key is known", "none seen");
    String code = newCode(mesh);
    assertThat(mesh.operate(LAPTOP, "status").out()).doesNotContain("only one key");
    String guest = mesh.operate(LAPTOP, "key", "create", "guest").out().strip();
    // The laptop misses a new mesh key, so the two cannot gossip when they meet again.
    mesh.stop(LAPTOP);
    mesh.operate(DESKTOP, "mesh", "rotate-key");
    mesh.node(DESKTOP).host().powerOff();
    mesh.restart(LAPTOP);

    Laptop laptop = new Laptop(mesh);
    String command = awaitAdvice(mesh);
    assertThat(laptop.type(code, "operator", "restore").err())
        .contains("policy is frozen", command);
    assertThat(laptop.type(code, command.split(" ", -1)).orThrow().out())
        .contains("node-2 is the only voter", "restored an operator, operator-node-2");
    laptop.run("key", "rm", "guest").orThrow();

    // A node that joins must accept the epoch, although the code that signed it has ended.
    assertThat(laptop.run("operator", "recovery-code").orThrow().out())
        .contains("the old code has ended", "operator-node-2 was restored with it");
    assertThat(laptop.type(code, "operator", "restore").err())
        .contains("a newer code has ended it");
    int third = mesh.join("a", laptop.run("token", "create").orThrow().out().strip());
    assertThat(mesh.admin(third, "policy/status").get("epoch").asLong()).isEqualTo(1);

    mesh.restart(DESKTOP);
    mesh.eventually(() -> assertThat(statusWithKey(mesh, guest)).isEqualTo(401));
    mesh.awaitMembers();
    mesh.awaitVoters(3);
    SiteDocuments sites = new SiteDocuments(mesh);
    sites.writeSoon(DESKTOP, "together");
    sites.awaitAt(mesh.all(), "together");
    for (int i : mesh.all()) {
      assertThat(mesh.operate(i, "key", "ls").out()).doesNotContain("guest");
    }
  }

  private static void staysOutOnceRetired(ScriptedMesh mesh) throws Exception {
    mesh.start();
    String code = newCode(mesh);
    mesh.node(DESKTOP).host().powerOff();
    Laptop laptop = new Laptop(mesh);
    laptop.type(code, awaitAdvice(mesh).split(" ", -1)).orThrow();
    laptop.run("operator", "rm", "operator").orThrow();
    laptop.run("node", "retire", "node-1").orThrow();

    mesh.restart(DESKTOP);
    mesh.eventually(
        () -> assertThat(mesh.get(DESKTOP, "/v2/health/ready").status()).isNotEqualTo(200));
    // Its own vote must not refute the notice, which it could after 30 s.
    mesh.world().pass(Duration.ofSeconds(45));
    assertThat(mesh.operate(DESKTOP, "status").out()).contains("was revoked: retired");
    ScriptedMesh.assertFailed(mesh.tryToOperate(DESKTOP, "key", "create", "late"));
    assertThat(laptop.run("status").orThrow().out()).contains("cannot be renewed", "replace-ca");
    laptop.run("mesh", "replace-ca").orThrow();
    laptop.run("mesh", "replace-ca", "--finish").orThrow();
    mesh.eventually(() ->
        assertThat(laptop.run("status").orThrow().out()).contains("1 usable of 1", "none seen"));
  }

  private static String newCode(ScriptedMesh mesh) throws IOException {
    return mesh.json(LAPTOP, "operator", "recovery-code").get("code").asText();
  }

  /** Returns the only command that the laptop advises. */
  private static String awaitAdvice(ScriptedMesh mesh) throws Exception {
    mesh.awaitOutput(LAPTOP, "without the only voter, policy is frozen", "status");
    List<String> commands =
        Pattern.compile("`rhizome ([^`]+)`")
            .matcher(mesh.operate(LAPTOP, "status").out())
            .results()
            .map(found -> found.group(1))
            .toList();
    assertThat(commands).containsExactly("policy recover --from node-2");
    return commands.get(0);
  }

  private static int statusWithKey(ScriptedMesh mesh, String key) {
    String url = mesh.mesh().url(mesh.node(DESKTOP), "/v2/models");
    return mesh.mesh().http().get(url, key, Duration.ofSeconds(10)).status();
  }

  /** The laptop's owner, who has no file of the desktop. */
  private static final class Laptop {
    private final ScriptedMesh mesh;
    private final Path key;
    private final String address;

    Laptop(ScriptedMesh mesh) throws IOException {
      this.mesh = mesh;
      key = mesh.node(LAPTOP).directory().resolve("operator.key");
      address =
          "tls://%s:8001#%s"
              .formatted(
                  mesh.node(LAPTOP).address(), mesh.json(LAPTOP, "status").get("node_id").asText());
    }

    Program run(String... words) {
      List<String> all = new ArrayList<>(List.of(words));
      all.addAll(List.of("--node", address, "--operator-key", key.toString()));
      return mesh.run(all.toArray(String[]::new));
    }

    /** Runs a command with a line on its standard input. */
    Program type(String line, String... words) {
      InputStream before = System.in;
      System.setIn(new ByteArrayInputStream((line + "\n").getBytes(StandardCharsets.UTF_8)));
      try {
        return run(words);
      } finally {
        System.setIn(before);
      }
    }
  }
}
