// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.demo;

import io.rhizome.it.Command;
import io.rhizome.it.Digits;
import io.rhizome.it.LocalMesh;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** The demo scene in which one policy document places the digits model at every site. */
final class PlacementScene {
  private static final int COPIES = 4;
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
    mesh.awaitHolders(Digits.MODEL, COPIES);
    Command status = mesh.operate(1, "placement", "status");
    print(status, narrator);
    Set<String> covered = new TreeSet<>();
    for (int i = 0; i < mesh.nodes().size(); i++) {
      if (status.out().contains(mesh.nodes().get(i).name())) {
        covered.add(sites.get(i % sites.size()));
      }
    }
    return covered;
  }

  private static void print(Command command, Narrator narrator) {
    command.out().lines().forEach(line -> narrator.line("%s", line));
  }
}
