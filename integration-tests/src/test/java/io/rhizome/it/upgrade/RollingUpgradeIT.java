// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** Upgrades a mesh from an earlier release to the current build, one node at a time. */
@Order(1)
final class RollingUpgradeIT {
  private static final Duration STOP_LIMIT = Duration.ofSeconds(30);
  private static final int ITEMS = 400;
  private static final String NUMBER =
      "{\"inputs\":[{\"name\":\"x\",\"datatype\":\"FP32\",\"shape\":[1],\"data\":[1]}]}";

  private final HttpClient http = HttpClient.newHttpClient();

  @Test
  void losesNothingWhilePolicyIsWrittenAndJobsRun() throws Exception {
    Checkout checkout = Checkout.find();
    Release first = new Release(checkout, Release.FIRST);
    byte[] image = Files.readAllBytes(checkout.sevenImage());
    try (LocalMesh mesh = first.storedMesh()) {
      Path earlier = first.unpackInto(mesh.directory().resolve("earlier"));
      mesh.nodes().forEach(node -> node.useLauncher(earlier));
      mesh.startAll();
      awaitWhole(mesh);
      UpgradeTraffic traffic = UpgradeTraffic.start(mesh, image);
      try (traffic) {
        restart(mesh, traffic, 1, checkout.launcher());
        // Node 2, of the earlier release, is the only one that holds this model.
        assertThat(rest(mesh, 1).infer("slow", NUMBER.getBytes(StandardCharsets.UTF_8)))
            .isNotEmpty();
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
  }

  private RestClient rest(LocalMesh mesh, int i) {
    return new RestClient(http, mesh.node(i));
  }

  /** Restarts node i with the given launcher while a neighbour runs a job. */
  private void restart(LocalMesh mesh, UpgradeTraffic traffic, int i, Path launcher)
      throws IOException, InterruptedException {
    String lines =
        (Files.readString(Checkout.find().seven()).replace("\n", "") + "\n").repeat(ITEMS);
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

  /** Returns when all nodes see each other and the models, and site a has its jobs open. */
  private void awaitWhole(LocalMesh mesh) {
    mesh.awaitMembers();
    mesh.awaitHolders("digits", 2);
    for (int i : new int[] {1, 3}) {
      StoredMeshIT.await("jobs at node " + i).until(() -> rest(mesh, i).done("pending") >= 0);
    }
  }

  private static void awaitResults(RestClient rest, String job)
      throws IOException, InterruptedException {
    StoredMeshIT.await(job).until(() -> rest.done(job) == ITEMS);
    StoredMeshIT.assertEachItemHasOneResult(rest, job, ITEMS);
  }
}
