// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The last voter recovers policy after the other two are presumed lost. An old voter that returns
 * is fenced.
 */
final class PolicyRecoveryScenario implements Scenario {
  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "a", "a", "a")) {
      mesh.start();
      SiteDocuments sites = new SiteDocuments(mesh);
      sites.write(1, "before");
      sites.awaitAt(mesh.all(), "before");
      List<Integer> voters = mesh.voters();
      int survivor = voters.get(0);
      int wiped = voters.get(1);
      int returning = voters.get(2);
      int follower = mesh.withRole("FOLLOWER").get(0);
      mesh.kill(wiped);
      mesh.kill(returning);
      Path lost = mesh.node(wiped).directory().resolve("policy");
      Files.move(lost, world.directory().resolve("lost-policy"));

      Program refused = sites.tryToWrite(follower, "refused");
      ScriptedMesh.assertFailed(refused);
      assertThat(refused.err())
          .contains(
              "2 of 3 voters unreachable", mesh.node(wiped).name(), mesh.node(returning).name())
          .doesNotContain("policy recover");
      String from = mesh.node(survivor).name();
      assertThat(mesh.json(survivor, "policy", "status").get("trouble").asText())
          .contains("rhizome policy recover --from " + from);

      mesh.eventually(() -> mesh.operate(follower, "policy", "recover", "--from", from));
      sites.awaitAt(List.of(survivor), "before");
      sites.writeSoon(follower, "after");
      sites.awaitAt(List.of(survivor, follower), "after");

      mesh.restart(List.of(returning, wiped));
      sites.awaitAt(List.of(returning, wiped), "after");
      assertThat(mesh.log(returning))
          .anyMatch(line -> line.matches(".*another node recovered policy .*no longer a voter.*"));
      assertThat(mesh.node(returning).directory().resolve("policy/raft.old")).isDirectory();
      mesh.awaitVoters(3);
      sites.writeSoon(returning, "last");
      sites.awaitAt(mesh.all(), "last");
      for (int i : mesh.all()) {
        assertThat(mesh.json(i, "policy", "status").get("epoch").asLong()).isEqualTo(1);
      }
    }
  }
}
