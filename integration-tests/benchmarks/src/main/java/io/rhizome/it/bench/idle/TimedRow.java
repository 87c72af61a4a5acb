// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.idle;

import io.rhizome.it.LocalMesh;
import io.rhizome.it.bench.Installation.Version;
import io.rhizome.it.bench.Median;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;

/**
 * Compares the time of one action in both versions, in alternating turns. The first turn of each is
 * reported apart, because it fills caches. Later turns wait for the class archive.
 */
abstract class TimedRow implements IdleRow {
  /** Returns the number of turns after the first. */
  abstract int turns(Scale scale);

  /** Does the action once, and returns its time. */
  abstract Duration time(LocalMesh mesh) throws IOException, InterruptedException;

  /** Undoes the action, so that it can be repeated. */
  void reset(LocalMesh mesh) throws InterruptedException {}

  @Override
  public final Readings run(IdleMeshes meshes, Scale scale)
      throws IOException, InterruptedException {
    double[] release = new double[turns(scale) + 1];
    double[] build = new double[release.length];
    long startNanos = System.nanoTime();
    build[0] = seconds(meshes.of(Version.BUILD));
    meshes.installation(Version.BUILD).awaitClassArchive();
    double archiveSeconds = (System.nanoTime() - startNanos) / 1e9;
    release[0] = seconds(meshes.of(Version.LAST_RELEASE));
    for (int turn = 1; turn < release.length; turn++) {
      build[turn] = seconds(meshes.of(Version.BUILD));
      release[turn] = seconds(meshes.of(Version.LAST_RELEASE));
    }
    return new Readings()
        .with("first_build_s", build[0])
        .with("first_release_s", release[0])
        .with("first_ratio", build[0] / release[0])
        .with("archive_s", archiveSeconds)
        .with("build_s", medianAfterFirst(build))
        .with("release_s", medianAfterFirst(release))
        .with("ratio", medianAfterFirst(build) / medianAfterFirst(release));
  }

  private double seconds(LocalMesh mesh) throws IOException, InterruptedException {
    Duration took = time(mesh);
    reset(mesh);
    return took.toNanos() / 1e9;
  }

  private static double medianAfterFirst(double[] seconds) {
    return Median.of(Arrays.copyOfRange(seconds, 1, seconds.length));
  }
}
