// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.upgrade;

import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.PortPlan;
import io.rhizome.it.ReleasedDistribution;
import io.rhizome.it.engine.MockEngine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;

/**
 * An earlier release, as {@code src/test/released} keeps it.
 *
 * @param checkout the present build
 * @param commit names the release, and its folder
 */
record Release(Checkout checkout, String commit) {
  /** Release 0.1, the first whose data later releases must be able to read. */
  static final String FIRST = "b2f5de6";

  /** Release 0.2. Node 2 of its stored mesh has an engine attached: see {@link #startEngine}. */
  static final String SECOND = "e69fea3";

  /** Release 0.3. Its stored mesh has the engine too, and 20 results that wait for a webhook. */
  static final String THIRD = "bc837b1";

  /** Release 0.4. The script {@code record} has written its stored mesh, and those that follow. */
  static final String FOURTH = "1813775";

  static final String FIFTH = "85e504f";

  /** The only release whose program is kept, and runs beside the build. */
  static final String LAST = ReleasedDistribution.LAST;

  /** The size of the stored mesh, whose nodes are all at site a. */
  static final int NODES = 3;

  /**
   * Uses only the C1 compiler, and runs jobs at normal thread priority because the tests wait for
   * them.
   */
  private static final String JAVA_OPTIONS = "-XX:TieredStopAtLevel=1 -XX:ThreadPriorityPolicy=0";

  /** Restores the release's stored mesh on free ports, without starting it. */
  LocalMesh storedMesh() throws IOException, InterruptedException {
    PortPlan ports = PortPlan.free(NODES, new Random());
    Path archive = ReleasedDistribution.folderOf(checkout, commit).resolve("mesh.tar.gz");
    LocalMesh mesh = LocalMesh.unpack(checkout, archive, NODES, ports);
    mesh.nodes().forEach(node -> node.setEnvironment("RHIZOME_JAVA_OPTS", JAVA_OPTIONS));
    return mesh;
  }

  /**
   * Starts the engine that the stored meshes since {@link #SECOND} serve as model {@code talk}, and
   * writes its free port into the stored address. Call it before the nodes start.
   */
  static MockEngine startEngine(LocalMesh mesh) throws IOException, InterruptedException {
    Path attached = mesh.node(2).directory().resolve("engines.json");
    String stored = Files.readString(attached);
    MockEngine engine = MockEngine.start("kind=lm_studio", "models=tiny:1b");
    Files.writeString(attached, stored.replaceAll("http://127.0.0.1:[0-9]+", engine.url()));
    Files.deleteIfExists(attached.resolveSibling(".engines.json.checked"));
    return engine;
  }
}
