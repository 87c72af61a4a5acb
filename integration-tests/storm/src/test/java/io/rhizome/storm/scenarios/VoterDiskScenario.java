// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;

/**
 * The disk of a voter turns read-only, and then that of the leader. The mesh takes writes, they
 * reach that node too, and it votes again without a restart once its disk works.
 */
final class VoterDiskScenario implements Scenario {
  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "a", "a")) {
      mesh.start();
      writeWhileReadOnly(mesh, mesh.withRole("VOTER").get(0), "voter");
      writeWhileReadOnly(mesh, mesh.leader(), "leader");
    }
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
