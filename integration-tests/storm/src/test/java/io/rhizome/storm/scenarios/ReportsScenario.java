// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;

/** A site goes away. The other one tells that, and which requests failed, even after a restart. */
final class ReportsScenario implements Scenario {
  private static final int HOLDER = 1;
  private static final int ENTRY = 2;

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "s:eu", "p:eu")) {
      mesh.start();
      Digits digits = new Digits(mesh);
      digits.push(HOLDER);
      mesh.awaitHolders(Digits.MODEL, 1);
      for (int i = 0; i < 3; i++) {
        digits.classify(ENTRY, i);
      }
      mesh.eventually(() ->
          assertThat(mesh.operate(HOLDER, "status", "--region", "eu").out())
              .contains("3 requests, 0 failed")
              .containsPattern("digits +3 +0 +[0-9.]+ m?s")
              .containsPattern("p -> s +3 +0"));

      mesh.kill(HOLDER);
      mesh.eventually(() ->
          assertThat(mesh.get(ENTRY, "/admin/v1/events?kind=site").text()).contains("site-away"));
      assertThat(digits.send(ENTRY, 0).status()).isGreaterThanOrEqualTo(400);
      mesh.stop(ENTRY);
      mesh.restart(ENTRY);

      assertThat(mesh.operate(ENTRY, "mesh", "events").out())
          .containsOnlyOnce("node node-1 at site s stopped answering")
          .containsOnlyOnce("site s is away");
      mesh.eventually(() ->
          assertThat(mesh.get(ENTRY, "/admin/v1/reports?live=true&from_millis=1").text())
              .containsPattern("\"succeeded\":3,\"failed\":\\{\"[a-z_]+\":1"));
      assertThat(mesh.operate(ENTRY, "status", "--mesh", "--since", "1h").out())
          .contains("4 requests, 1 failed; some reports are missing")
          .containsPattern("\\bp +digits +1 [a-z_]+\n")
          .containsPattern("\\bs +the site is away");
      assertThat(mesh.get(ENTRY, "/metrics/mesh").text())
          .contains("rhizome_site_nodes{region=\"eu\",site=\"s\",state=\"absent\"} 1.0");
      assertThat(mesh.get(ENTRY, "/admin/v1/reports?region=us").text()).contains("the mesh has eu");
    }
  }
}
