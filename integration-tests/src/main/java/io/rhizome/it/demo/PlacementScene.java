// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.demo;

import io.rhizome.it.Command;
import io.rhizome.it.Digits;
import io.rhizome.it.LocalMesh;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.awaitility.Awaitility;

/** The demo scene in which one policy document places the digits model at every site. */
final class PlacementScene {
  private static final int COPIES = 4;
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final String POLICY =
      """
      kind: Placement
      name: digits
      spec: {model: digits, replicas: {min: %d}}
      """
          .formatted(COPIES);

  private PlacementScene() {}

  /** Applies the document, and returns the sites that have a copy afterwards. */
  static Set<String> run(LocalMesh mesh, List<String> sites, Narrator narrator)
      throws IOException, InterruptedException {
    String file = Files.writeString(mesh.directory().resolve("placement.yaml"), POLICY).toString();
    narrator.step("a Placement asks for %d copies of the digits model; the plan is", COPIES);
    print(mesh.operate(1, "placement", "plan", "-f", file), narrator);
    narrator.step("applying it: the nodes fetch and load the copies by themselves");
    mesh.operate(1, "apply", "-f", file);
    // Demand may have added copies already, so their number is not known.
    List<Integer> holders =
        Awaitility.await("the copies of the Placement")
            .atMost(LIMIT)
            .pollInterval(Duration.ofMillis(500))
            .until(
                () -> holders(mesh),
                found -> found.size() >= COPIES && sitesOf(found, sites).containsAll(sites));
    print(mesh.operate(1, "placement", "status"), narrator);
    return sitesOf(holders, sites);
  }

  private static List<Integer> holders(LocalMesh mesh) {
    return mesh.copies(1, Digits.MODEL, 1, "READY");
  }

  private static Set<String> sitesOf(List<Integer> nodes, List<String> sites) {
    Set<String> covered = new TreeSet<>();
    nodes.forEach(node -> covered.add(sites.get((node - 1) % sites.size())));
    return covered;
  }

  private static void print(Command command, Narrator narrator) {
    command.out().lines().forEach(line -> narrator.line("%s", line));
  }
}
