// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.List;

/** Nodes return with no command to a mesh that has changed while they were off. */
final class ComebackScenario implements Scenario {
  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "a", "a", "a")) {
      mesh.all().forEach(i -> mesh.node(i).set("policy.replaceVoterAfter=5s"));
      mesh.start();
      allGetNewAddresses(mesh);
      onlyStrangersAreLeft(mesh);
    }
  }

  private static void allGetNewAddresses(ScriptedMesh mesh) throws Exception {
    for (int i : mesh.all()) {
      mesh.kill(i);
      mesh.world().network().assign(mesh.node(i).host(), mesh.mesh().freeAddress("a"));
    }
    mesh.restart(mesh.all());
    mesh.awaitMembers();
    mesh.awaitVoters(3);
    assertThat(mesh.operate(1, "status").out())
        .contains(
            "mesh " + mesh.node(1).address() + ":7700", ".local (the certificate does not name")
        .doesNotContain("certificate-address");
  }

  /** A follower and a voter return. Each node that they knew was retired, and the key rotated. */
  private static void onlyStrangersAreLeft(ScriptedMesh mesh) throws Exception {
    List<Integer> away = List.of(mesh.withRole("FOLLOWER").get(0), mesh.withRole("VOTER").get(0));
    mesh.kill(away.get(0));
    List<Integer> known = mesh.all().stream().filter(i -> !away.contains(i)).toList();
    String token =
        mesh.operate(known.get(0), "token", "create", "--uses", "3", "--label", "site=a")
            .out()
            .strip();
    mesh.kill(away.get(1));
    List<Integer> strangers =
        List.of(mesh.join("a", token), mesh.join("a", token), mesh.join("a", token));
    for (int i : known) {
      mesh.awaitVoters(3);
      mesh.eventually(() -> mesh.operate(strangers.get(0), "node", "retire", mesh.node(i).name()));
      mesh.kill(i);
    }
    mesh.awaitVoters(3);
    SiteDocuments sites = new SiteDocuments(mesh);
    mesh.operate(strangers.get(0), "key", "create", "later");
    long version = mesh.admin(strangers.get(0), "policy/status").get("version").asLong();

    for (int i : away) {
      mesh.restart(i);
      Duration ready = mesh.world().now();
      mesh.eventually(() ->
          assertThat(mesh.admin(i, "policy/status").get("version").asLong())
              .isGreaterThanOrEqualTo(version));
      assertThat(mesh.world().now().minus(ready)).isLessThan(Duration.ofSeconds(60));
    }
    mesh.eventually(() -> assertThat(mesh.voters()).hasSameElementsAs(strangers));
    sites.writeSoon(away.get(1), "returned");
    sites.awaitAt(away, "returned");
  }
}
