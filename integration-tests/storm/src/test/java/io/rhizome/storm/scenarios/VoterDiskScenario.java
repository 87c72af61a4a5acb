// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.time.Duration;

/**
 * The disk of a voter turns read-only, and then that of the leader. The mesh takes writes, they
 * reach that node too, and it votes again without a restart once its disk works. Keys can be
 * deleted while the disks of all voters are full.
 */
final class VoterDiskScenario implements Scenario {
  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "a", "a")) {
      mesh.start();
      writeWhileReadOnly(mesh, mesh.withRole("VOTER").get(0), "voter");
      writeWhileReadOnly(mesh, mesh.leader(), "leader");
      String key = createKey(mesh, "leaked");
      mesh.all().forEach(i -> mesh.node(i).disk().fill());
      deleteKey(mesh, "leaked", key);
    }
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a")) {
      mesh.start();
      deleteOnTheFullDiskOfALoneVoter(mesh);
      deleteOnTheFullDiskOfALoneVoter(mesh); // The reserve must have been filled again.
    }
  }

  private static void deleteOnTheFullDiskOfALoneVoter(ScriptedMesh mesh) throws Exception {
    String first = createKey(mesh, "first");
    String second = createKey(mesh, "second");
    mesh.node(1).disk().fill();
    assertThat(mesh.tryToOperate(1, "key", "create", "more").toString())
        .contains("ended with 1", "but not created");
    deleteKey(mesh, "first", first);

    mesh.kill(1);
    mesh.node(1).disk().fill();
    mesh.restart(1);
    mesh.awaitVoters(1);
    assertThat(statusFor(mesh, 1, first)).isEqualTo(401);
    assertThat(statusFor(mesh, 1, second)).isEqualTo(200);
    deleteKey(mesh, "second", second);

    mesh.node(1).disk().makeRoom();
    mesh.world().pass(Duration.ofSeconds(15));
  }

  private static String createKey(ScriptedMesh mesh, String name) {
    return mesh.operate(1, "key", "create", name).out().strip();
  }

  private static void deleteKey(ScriptedMesh mesh, String name, String key) throws Exception {
    mesh.operate(1, "key", "rm", name);
    for (int i : mesh.all()) {
      mesh.eventually(() -> assertThat(statusFor(mesh, i, key)).isEqualTo(401));
    }
  }

  private static int statusFor(ScriptedMesh mesh, int i, String key) {
    return mesh.mesh()
        .http()
        .get(mesh.mesh().url(mesh.node(i), "/v2/models"), key, ScriptedMesh.LIMIT)
        .status();
  }

  private static void writeWhileReadOnly(ScriptedMesh mesh, int victim, String role)
      throws Exception {
    SiteDocuments sites = new SiteDocuments(mesh);
    int other = victim % mesh.all().size() + 1;
    mesh.node(victim).disk().readOnly(true);
    sites.writeSoon(other, "without-" + role);
    sites.awaitAt(mesh.all(), "without-" + role);

    mesh.node(victim).disk().readOnly(false);
    sites.writeSoon(victim, "with-" + role);
    sites.awaitAt(mesh.all(), "with-" + role);
    mesh.awaitVoters(3);
  }
}
