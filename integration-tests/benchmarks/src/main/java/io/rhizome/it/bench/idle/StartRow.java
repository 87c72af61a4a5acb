// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.idle;

import io.rhizome.it.LocalMesh;
import io.rhizome.it.bench.Installation.Version;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Compares the time that a node needs to start. */
final class StartRow extends TimedRow {
  private static final Duration LIMIT = Duration.ofMinutes(3);

  @Override
  public String name() {
    return "start";
  }

  @Override
  int turns(Scale scale) {
    return scale.of(7, 2);
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "a single node of each version starts right after `init`, while the build makes its class",
        "archive in the background. Once that exists (`archive_s`), they start %d more times,"
            .formatted(turns(scale)),
        "in turns. `ratio`: the median time from the launcher to the `ready:` line, build / release.");
  }

  @Override
  public void setUp(IdleMeshes meshes) throws IOException, InterruptedException {
    meshes.install(Version.LAST_RELEASE, 1);
    meshes.unpack(Version.BUILD, 1);
  }

  @Override
  Duration time(LocalMesh mesh) throws IOException, InterruptedException {
    mesh.node(1).start();
    return mesh.node(1).awaitReady(LIMIT);
  }

  @Override
  void reset(LocalMesh mesh) throws InterruptedException {
    mesh.node(1).terminate();
    mesh.node(1).awaitExit(LIMIT);
  }
}
