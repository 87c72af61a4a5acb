// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.idle;

import io.rhizome.it.LocalMesh;
import io.rhizome.it.bench.Installation.Version;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Compares the time of {@code rhizome node ls}. */
final class CommandRow extends TimedRow {
  @Override
  public String name() {
    return "command";
  }

  @Override
  int turns(Scale scale) {
    return scale.of(15, 5);
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "each version runs `rhizome node ls` against its own idle node, once and then %d more times, in"
            .formatted(turns(scale)),
        "turns. `ratio`: the median time until the command has ended, build / release.");
  }

  @Override
  public void setUp(IdleMeshes meshes) throws IOException, InterruptedException {
    meshes.install(Version.LAST_RELEASE, 1).startAll();
    meshes.install(Version.BUILD, 1).startAll();
    Thread.sleep(SETTLE.toMillis());
  }

  @Override
  Duration time(LocalMesh mesh) throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    mesh.operateInOwnProcess(1, "node", "ls");
    return Duration.ofNanos(System.nanoTime() - startNanos);
  }
}
