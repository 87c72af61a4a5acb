// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.disk.Damage;
import io.rhizome.storm.disk.NodeDirectory;
import io.rhizome.storm.disk.NodeDirectory.Kind;
import io.rhizome.storm.disk.VirtualDisk;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Damages every file of a node's directory but its key in each way, and starts the node on a full
 * and a read-only disk. It serves, forgets no revocation, and gets its vote back. A file that
 * {@link NodeDirectory} does not know fails the scenario.
 */
final class DamagedFilesScenario implements Scenario {
  private static final int PEER = 1;
  private static final int STRUCK = 3;
  private static final int REVOKED = 4;
  private static final List<Integer> OTHERS = List.of(PEER, 2);

  private int keys;

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "b", "c")) {
      mesh.start();
      Digits digits = new Digits(mesh);
      prepare(mesh, digits);
      for (Damage damage : Damage.values()) {
        survives(mesh, digits, damage, file -> file.getValue() != Kind.CHECKED);
        survives(mesh, digits, damage, file -> file.getValue() == Kind.CHECKED);
        mesh.operate(STRUCK, "model", "unpin", Digits.MODEL);
        survives(
            mesh, digits, damage, file -> isCopy(file) && !isNamed(file, "copy", "unpinned.json"));
      }
      survives(mesh, digits, Damage.ZEROS, file -> isNamed(file, "copy"));
      survives(mesh, digits, Damage.ZEROS, file -> file.getKey().toString().endsWith(".sig"));
      survives(mesh, digits, Damage.ZEROS, file -> file.getKey().toString().contains("/blobs/"));
      survives(
          mesh, digits, Damage.EMPTY, file -> isNamed(file, "votes", "committed", ".policy.lock"));
      startsOnAFaultyDisk(mesh, digits);
      mesh.operate(PEER, "node", "retire", mesh.node(STRUCK).name(), "--force");
      mesh.kill(STRUCK);
      getsOverADamagedLog(mesh, 2, "log");
    }
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "a")) {
      mesh.start();
      for (String suffix : List.of("log", "conf", "")) {
        getsOverADamagedLog(mesh, 1, suffix);
      }
    }
  }

  private static void prepare(ScriptedMesh mesh, Digits digits) throws Exception {
    digits.push(STRUCK);
    mesh.operate(STRUCK, "model", "load", Digits.MODEL, "--device", "cpu");
    mesh.operate(PEER, "model", "load", Digits.MODEL);
    mesh.join("a", mesh.operate(PEER, "token", "create", "--label", "site=a").out().strip());
    mesh.stop(REVOKED);
    mesh.operate(STRUCK, "node", "revoke", mesh.node(REVOKED).name());
  }

  private static boolean isCopy(Map.Entry<Path, Kind> file) {
    return file.getValue() == Kind.PLAIN || file.getValue() == Kind.CHECKED;
  }

  private static boolean isNamed(Map.Entry<Path, Kind> file, String... names) {
    return Stream.of(names)
        .anyMatch(name ->
            file.getKey().endsWith(name) || file.getKey().endsWith("." + name + ".checked"));
  }

  private void survives(
      ScriptedMesh mesh, Digits digits, Damage damage, Predicate<Map.Entry<Path, Kind>> struck)
      throws Exception {
    String deleted = deleteAKey(mesh, STRUCK);
    mesh.kill(STRUCK);
    strike(mesh, STRUCK, damage, struck);

    restartAlone(mesh, deleted);

    mesh.eventually(() -> assertThat(digits.classify(STRUCK, 0)).isEqualTo(STRUCK));
    mesh.awaitVoters(3);
  }

  private static void strike(
      ScriptedMesh mesh, int node, Damage damage, Predicate<Map.Entry<Path, Kind>> struck)
      throws IOException {
    List<Path> files =
        NodeDirectory.list(mesh.node(node).directory()).entrySet().stream()
            .filter(file -> file.getValue() != Kind.OPERATOR && struck.test(file))
            .map(Map.Entry::getKey)
            .toList();
    assertThat(files).isNotEmpty();
    mesh.world()
        .journal()
        .note("FAULT: " + damage + " " + files.stream().map(Path::getFileName).toList());
    for (Path file : files) {
      damage.strike(file);
    }
  }

  /** Creates an API key and deletes it. Returns its secret. */
  private String deleteAKey(ScriptedMesh mesh, int via) throws Exception {
    mesh.eventually(
        () -> assertThat(mesh.metric(via, "rhizome_members", "status=\"alive\"")).isEqualTo(3));
    new SiteDocuments(mesh).writeSoon(via, "site-" + keys);
    String name = "brief-" + ++keys;
    String secret = mesh.operate(via, "key", "create", name).out().strip();
    mesh.operate(via, "key", "rm", name);
    return secret;
  }

  /** Starts the node while its peers are frozen, so that it knows only what its disk tells it. */
  private static void restartAlone(ScriptedMesh mesh, String deletedKey) {
    OTHERS.forEach(i -> mesh.node(i).program().process().freeze());
    mesh.restart(STRUCK);
    String url = mesh.mesh().url(mesh.node(STRUCK), "/v2/models");
    assertThat(mesh.mesh().http().get(url, deletedKey, Duration.ofSeconds(10)).status())
        .isIn(401, 503);
    assertThat(mesh.operate(STRUCK, "node", "ls").out())
        .contains(mesh.node(PEER).name())
        .doesNotContain(mesh.node(REVOKED).name());
    OTHERS.forEach(i -> mesh.node(i).program().process().thaw());
  }

  private void startsOnAFaultyDisk(ScriptedMesh mesh, Digits digits) throws Exception {
    VirtualDisk disk = mesh.node(STRUCK).disk();
    String deleted = deleteAKey(mesh, STRUCK);
    mesh.kill(STRUCK);
    disk.readOnly(true);
    restartAlone(mesh, deleted);
    assertThat(digits.classify(STRUCK, 0)).isEqualTo(STRUCK);
    assertThat(mesh.admin(STRUCK, "problems").toString()).contains("make the disk writable");
    ScriptedMesh.assertFailed(mesh.tryToOperate(STRUCK, "model", "unload", Digits.MODEL));
    disk.readOnly(false);
    mesh.awaitVoters(3);

    deleted = deleteAKey(mesh, STRUCK);
    mesh.kill(STRUCK);
    disk.fill();
    restartAlone(mesh, deleted);
    assertThat(digits.classify(STRUCK, 0)).isEqualTo(STRUCK);
    assertThat(mesh.admin(STRUCK, "problems").toString())
        .contains("rhizome model gc --old-versions --on node-3");
    mesh.operate(STRUCK, "model", "gc", "--old-versions");
    disk.fill();
    mesh.operate(STRUCK, "model", "unload", Digits.MODEL);
    mesh.kill(STRUCK);
    disk.fill();
    mesh.restart(STRUCK);
    mesh.operate(STRUCK, "model", "rm", Digits.MODEL);
    disk.makeRoom();
    mesh.awaitVoters(3);
    mesh.eventually(
        () -> assertThat(mesh.admin(STRUCK, "problems").toString()).doesNotContain("disk-full"));
  }

  /** With one or two voters, the others are no majority that could take the node back. */
  private static void getsOverADamagedLog(ScriptedMesh mesh, int voters, String suffix)
      throws Exception {
    mesh.awaitVoters(voters);
    SiteDocuments documents = new SiteDocuments(mesh);
    documents.writeSoon(1, "before-x" + suffix);
    List<Integer> nodes = mesh.running();
    nodes.forEach(mesh::kill);
    strike(
        mesh,
        1,
        Damage.ZEROS,
        file -> file.getValue() == Kind.LOG && file.getKey().toString().endsWith(suffix));
    mesh.restart(nodes);

    documents.writeSoon(1, "after-x" + suffix);
    documents.awaitAt(nodes, "before-x" + suffix, "after-x" + suffix);
    mesh.awaitVoters(voters);
  }
}
