// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.idle;

import io.rhizome.it.NodeProcess;
import io.rhizome.it.bench.Installation.Version;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Compares each node of an idle mesh before some work, and minutes after it. */
abstract class AfterWorkRow implements IdleRow {
  /** Keeps the work out of the watches of the other rows, which end at about the same time. */
  private static final Duration MARGIN = Duration.ofSeconds(2);

  /** Describes the work for the method text. */
  abstract String work();

  /** Does the work, and returns when it is complete. */
  abstract void doWork(IdleMeshes meshes) throws IOException, InterruptedException;

  /** Outlasts the minute after which the job store closes, and the return of its memory. */
  private static Duration pause(Scale scale) {
    return scale.seconds(180, 60);
  }

  /** Holds two of the 30 s after which placement repeats its report. */
  private static Duration secondWatch(Scale scale) {
    return scale.seconds(60, 20);
  }

  @Override
  public final List<String> method(Scale scale) {
    return List.of(
        "a mesh of the build is watched as in `footprint`. Then " + work() + ".",
        "%d s later, its memory is read and a watch of %d s begins. The ratios are after / before,"
            .formatted(pause(scale).toSeconds(), secondWatch(scale).toSeconds()),
        "at the node where each is highest.");
  }

  @Override
  public final boolean mostlyWaits() {
    return true;
  }

  @Override
  public void setUp(IdleMeshes meshes) throws IOException, InterruptedException {
    meshes.serveDigits(meshes.install(Version.BUILD, NODES));
  }

  @Override
  public final Readings run(IdleMeshes meshes, Scale scale)
      throws IOException, InterruptedException {
    List<NodeProcess> nodes = meshes.of(Version.BUILD).nodes();
    Thread.sleep(SETTLE.toMillis());
    List<Footprint> before = Footprint.watch(nodes, IdleRow.watch(scale));
    Thread.sleep(MARGIN.toMillis());
    doWork(meshes);
    Thread.sleep(pause(scale).toMillis());
    double rssRatio = 0;
    for (int i = 0; i < NODES; i++) {
      rssRatio = Math.max(rssRatio, Footprint.residentMb(nodes.get(i)) / before.get(i).rssMb());
    }
    List<Footprint> after = Footprint.watch(nodes, secondWatch(scale));
    Readings readings = new Readings();
    double wakesRatio = 0;
    for (int i = 0; i < NODES; i++) {
      before.get(i).addTo(readings, "node_" + (i + 1) + "_before_");
      after.get(i).addTo(readings, "node_" + (i + 1) + "_after_");
      wakesRatio =
          Math.max(wakesRatio, after.get(i).wakesPerSecond() / before.get(i).wakesPerSecond());
    }
    return readings.with("rss_ratio", rssRatio).with("wakes_ratio", wakesRatio);
  }
}
