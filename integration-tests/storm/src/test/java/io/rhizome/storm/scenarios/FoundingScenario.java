// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * A founder that is stopped or killed before it has founded the policy does so at a later start.
 * One that has lost its policy founds no second one.
 */
final class FoundingScenario implements Scenario {
  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "a")) {
      Path policy = mesh.node(1).directory().resolve("policy");
      mesh.restart(1);
      mesh.stop(1);
      mesh.restart(1);
      mesh.kill(1);
      assertThat(policy.resolve("raft")).as("the founder still awaits its peer").doesNotExist();

      mesh.start();
      SiteDocuments sites = new SiteDocuments(mesh);
      sites.write(2, "founded");
      sites.awaitAt(List.of(1, 2), "founded");
      assertThat(policy.resolve("unfounded")).doesNotExist();

      mesh.kill(1);
      mesh.kill(2);
      Files.move(policy, world.directory().resolve("policy-of-the-founder"));
      mesh.restart(1);
      mesh.eventually(
          () -> assertThat(mesh.log(1)).anyMatch(line -> line.contains("has lost its directory")));
      assertThat(policy.resolve("raft")).doesNotExist();

      // Without its count of starts, the founder looks new until its peer reports a policy.
      mesh.kill(1);
      Files.delete(policy.resolveSibling("identity/epoch"));
      Files.delete(policy.resolveSibling("identity/.epoch.checked"));
      mesh.restart(1);
      assertThat(policy.resolve("unfounded")).exists();
      mesh.restart(2);
      mesh.eventually(() -> assertThat(policy.resolve("unfounded")).doesNotExist());
      mesh.kill(2);
      world.pass(Duration.ofMinutes(1));
      assertThat(policy.resolve("raft")).doesNotExist();
    }
  }
}
