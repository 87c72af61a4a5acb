// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.engine.MockEngine;
import io.rhizome.it.sources.WebhookReceiver;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.function.Executable;

/** Upgrades a mesh from the last release to the current build, one node at a time. */
@Order(1)
final class RollingUpgradeIT {
  private static final Duration STOP_LIMIT = Duration.ofSeconds(30);
  private static final int ITEMS = 400;

  private final HttpClient http = HttpClient.newHttpClient();
  private final Checkout checkout = Checkout.find();

  @Test
  void losesNothingFromTheLastRelease() throws Throwable {
    try (LocalMesh mesh = new Release(checkout, Release.THIRD).storedMesh();
        MockEngine engine = Release.startEngine(mesh)) {
      mesh.setEnvironment("RHIZOME_SECRET_HOOK", WebhookReceiver.TOKEN);
      upgrade(
          new Release(checkout, Release.LAST),
          mesh,
          () -> assertThat(rest(mesh, 1).chat("talk")).isNotEmpty());
      assertThat(engine.lastRequest().uri()).isEqualTo("/v1/chat/completions");
      StoredMeshIT.assertDeliversQueuedResults(mesh);
    }
  }

  @Test
  @EnabledIfSystemProperty(
      named = "rhizome.nightly",
      matches = "true",
      disabledReason = "runs an unsupported release: mvn -Pnightly verify")
  void anOlderNodeIsAProblemUntilItIsUpgraded() throws Exception {
    try (LocalMesh mesh = LocalMesh.create(checkout, 1)) {
      mesh.useQuickJit();
      mesh.startAll();
      Path older =
          new Release(checkout, Release.FOURTH)
              .distribution()
              .unpackInto(mesh.directory().resolve("older"));
      mesh.join(older, mesh.token(1)).awaitReady(Duration.ofMinutes(2));
      StoredMeshIT.awaitOutput(mesh, "status", "runs release 0.4 or older", "all nodes stopped");

      mesh.node(2).kill();
      mesh.node(2).useLauncher(checkout.launcher());
      mesh.restart(2);
      mesh.awaitMembers();
      StoredMeshIT.await("the end of the problem")
          .until(() -> !rest(mesh, 1).get("/admin/v1/problems").contains("node-outdated"));
    }
  }

  /** A new mesh is protected, which the stored one is not. */
  @Test
  @EnabledIfSystemProperty(
      named = "rhizome.nightly",
      matches = "true",
      disabledReason = "takes a minute: mvn -Pnightly verify")
  void aNodeOfTheLastReleaseJoinsANewMeshAndIsUpgradedAndRolledBack() throws Exception {
    try (LocalMesh mesh = LocalMesh.create(checkout, 2)) {
      mesh.useQuickJit();
      mesh.startAll();
      mesh.pushDigits(2);
      Path earlier =
          new Release(checkout, Release.LAST)
              .distribution()
              .unpackInto(mesh.directory().resolve("earlier"));
      mesh.join(earlier, mesh.token(1)).awaitReady(Duration.ofMinutes(2));
      assertServesDigits(mesh, 3);
      for (Path launcher : List.of(checkout.launcher(), earlier)) {
        mesh.node(3).kill();
        mesh.node(3).useLauncher(launcher);
        mesh.restart(3);
        assertServesDigits(mesh, 3);
      }
    }
  }

  private void assertServesDigits(LocalMesh mesh, int i) throws IOException, InterruptedException {
    mesh.awaitMembers();
    mesh.awaitHolder("digits", 2);
    assertThat(rest(mesh, i).infer("digits", Files.readAllBytes(checkout.seven()))).isNotEmpty();
  }

  /**
   * Starts the mesh on the earlier release, and upgrades it while policy is written and jobs run.
   *
   * @param hopToEarlier asks node 1, once it is upgraded, for a model that only node 2 serves
   */
  private void upgrade(Release release, LocalMesh mesh, Executable hopToEarlier) throws Throwable {
    Path earlier = release.distribution().unpackInto(mesh.directory().resolve("earlier"));
    mesh.nodes().forEach(node -> node.useLauncher(earlier));
    mesh.startAll();
    awaitWhole(mesh);
    UpgradeTraffic traffic = UpgradeTraffic.start(mesh, Files.readAllBytes(checkout.sevenImage()));
    try (traffic) {
      restart(mesh, traffic, 1, checkout.launcher());
      hopToEarlier.execute();
      restart(mesh, traffic, 2, earlier);
      restart(mesh, traffic, 2, checkout.launcher());
      restart(mesh, traffic, 3, checkout.launcher());
    } catch (Throwable e) {
      System.err.println(mesh.logTails());
      throw e;
    }
    assertThat(traffic.failures()).isEmpty();
    assertThat(traffic.written()).hasSizeGreaterThan(mesh.nodes().size());
    for (int i = 1; i <= mesh.nodes().size(); i++) {
      int node = i;
      StoredMeshIT.await("policy at node " + i)
          .until(() -> StoredMeshIT.resources(mesh, node).containsAll(traffic.written()));
      awaitResults(rest(mesh, 3), "during-" + i);
    }
  }

  private RestClient rest(LocalMesh mesh, int i) {
    return new RestClient(http, mesh.node(i));
  }

  /** Restarts node i with the given launcher while a neighbour runs a job. */
  private void restart(LocalMesh mesh, UpgradeTraffic traffic, int i, Path launcher)
      throws IOException, InterruptedException {
    String lines = (Files.readString(checkout.seven()).replace("\n", "") + "\n").repeat(ITEMS);
    RestClient neighbour = rest(mesh, i == 1 ? 3 : 1);
    StoredMeshIT.await("job").until(() -> neighbour.submit("during-" + i, "digits", lines));
    traffic.avoid(i);
    mesh.node(i).terminate();
    assertThat(mesh.node(i).awaitExit(STOP_LIMIT)).isZero();
    mesh.node(i).useLauncher(launcher);
    mesh.restart(i);
    awaitWhole(mesh);
    traffic.avoid(0);
  }

  /**
   * Returns when all nodes see each other and the models, and have their jobs open. An earlier
   * release cannot stop in time while its job store opens.
   */
  private void awaitWhole(LocalMesh mesh) {
    mesh.awaitMembers();
    // These two copies are pinned. Under the jobs' load, placement may add a third.
    mesh.awaitHolder("digits", 1);
    mesh.awaitHolder("digits", 2);
    for (int i : new int[] {1, 2, 3}) {
      StoredMeshIT.await("jobs at node " + i).until(() -> rest(mesh, i).done("done1") >= 0);
    }
  }

  private static void awaitResults(RestClient rest, String job)
      throws IOException, InterruptedException {
    StoredMeshIT.await(job).until(() -> rest.done(job) == ITEMS);
    StoredMeshIT.assertEachItemHasOneResult(rest, job, ITEMS);
  }
}
