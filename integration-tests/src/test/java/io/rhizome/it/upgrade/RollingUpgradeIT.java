// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.PortPlan;
import io.rhizome.it.RealMesh;
import io.rhizome.it.ReleasedDistribution;
import io.rhizome.it.engine.MockEngine;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Upgrades a mesh from the last release to the current build, one node at a time. */
@Order(1)
final class RollingUpgradeIT {
  private static final Duration STOP_LIMIT = Duration.ofSeconds(30);
  private static final Duration START_LIMIT = Duration.ofMinutes(2);
  private static final int ITEMS = 400;

  private final HttpClient http = HttpClient.newHttpClient();
  private final Checkout checkout = Checkout.find();
  @TempDir private Path programs;

  @Test
  void losesNothingFromTheLastReleaseAndShutsItOutAtTheFinish() throws Exception {
    try (LocalMesh mesh = new Release(checkout, Release.LAST).storedMesh();
        MockEngine engine = Release.startEngine(mesh)) {
      Path earlier = unpackLastRelease(mesh.directory());
      upgrade(mesh, earlier);
      assertThat(engine.lastRequest().uri()).isEqualTo("/v1/chat/completions");
      StoredMeshIT.assertHasWhatWasRecorded(mesh);
      assertThat(stampOf(mesh.node(3))).content().isEqualTo("0.6.0\n");

      RealMesh.repeatUntilDone(() -> mesh.tryToOperate(1, "upgrade", "finish"));

      for (NodeProcess node : mesh.nodes()) {
        StoredMeshIT.await("the stamp")
            .until(() -> Files.readString(stampOf(node)).equals("0.7.0\n"));
      }
      mesh.killAll();
      assertRefuses(earlier, mesh.node(3));
    }
  }

  @Test
  void theLastReleaseRefusesANewMesh() throws Exception {
    try (LocalMesh mesh = LocalMesh.create(checkout, 1)) {
      assertRefuses(unpackLastRelease(mesh.directory()), mesh.node(1));
    }
  }

  private Path unpackLastRelease(Path directory) throws IOException, InterruptedException {
    return new ReleasedDistribution(checkout).unpackInto(directory.resolve("earlier"));
  }

  private static Path stampOf(NodeProcess node) {
    return node.directory().resolve("oldest-reader");
  }

  private static void assertRefuses(Path earlier, NodeProcess node) throws Exception {
    node.useLauncher(earlier);
    node.start();
    assertThat(node.awaitExit(START_LIMIT)).isNotZero();
    assertThat(node.logTail()).contains("needs release 0.7.0 or newer, and this is 0.6.0");
  }

  @Test
  @EnabledIfSystemProperty(
      named = "rhizome.nightly",
      matches = "true",
      disabledReason = "takes a minute: mvn -Pnightly verify")
  void aNodeOfTheLastReleaseJoinsAnUpgradedMeshAndIsUpgradedAndRolledBack() throws Exception {
    Path earlier = unpackLastRelease(programs);
    PortPlan ports = PortPlan.free(3, new Random());
    try (LocalMesh mesh =
        LocalMesh.createWith(checkout, earlier, 2, ports, "--no-default-placement")) {
      mesh.nodes().forEach(node -> node.useLauncher(checkout.launcher()));
      mesh.useQuickJit();
      mesh.startAll();
      mesh.pushDigits(2);
      mesh.join(earlier, mesh.token(1)).awaitReady(START_LIMIT);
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

  /** Starts the mesh on the last release, and upgrades it while policy is written and jobs run. */
  private void upgrade(LocalMesh mesh, Path earlier) throws IOException, InterruptedException {
    mesh.nodes().forEach(node -> node.useLauncher(earlier));
    mesh.startAll();
    awaitWhole(mesh);
    UpgradeTraffic traffic = UpgradeTraffic.start(mesh, Files.readAllBytes(checkout.sevenImage()));
    try (traffic) {
      restart(mesh, traffic, 1, checkout.launcher());
      // Only node 2 has this model, so the request hops to the last release.
      assertThat(rest(mesh, 1).chat("talk")).isNotEmpty();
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
