// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.idle;

import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.bench.Installation.Version;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Compares an idle mesh with one of the last release, which runs at the same time. */
final class FootprintRow implements IdleRow {
  @Override
  public String name() {
    return "footprint";
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "a mesh of each version, with %d nodes and the model, rests for %d s and is watched for %d s."
            .formatted(NODES, SETTLE.toSeconds(), IdleRow.watch(scale).toSeconds()),
        "Both start together. Each figure is that of the mesh's worst node. The ratios are build / release.");
  }

  @Override
  public boolean mostlyWaits() {
    return true;
  }

  /** Starts both meshes together, because a node's CPU time falls quickly in its first minutes. */
  @Override
  public void setUp(IdleMeshes meshes) throws IOException, InterruptedException {
    LocalMesh release = meshes.install(Version.LAST_RELEASE, NODES);
    LocalMesh build = meshes.install(Version.BUILD, NODES);
    for (NodeProcess node : build.nodes()) {
      node.start();
    }
    meshes.serveDigits(release);
    meshes.serveDigits(build);
  }

  @Override
  public Readings run(IdleMeshes meshes, Scale scale) throws IOException, InterruptedException {
    List<NodeProcess> nodes = new ArrayList<>(meshes.of(Version.BUILD).nodes());
    nodes.addAll(meshes.of(Version.LAST_RELEASE).nodes());
    Thread.sleep(SETTLE.toMillis());
    List<Footprint> all = Footprint.watch(nodes, IdleRow.watch(scale));
    Footprint build = Footprint.worst(all.subList(0, NODES));
    Footprint release = Footprint.worst(all.subList(NODES, all.size()));
    Readings readings = new Readings();
    build.addTo(readings, "");
    release.addTo(readings, "release_");
    return readings
        .with("rss_ratio", build.rssMb() / release.rssMb())
        .with("cpu_ratio", build.cpuPercent() / release.cpuPercent());
  }
}
