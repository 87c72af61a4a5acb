// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.swarm;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.wan.WanNode;
import io.rhizome.store.Chunker;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;

/** Kills the source of one transfer, and a fetching node of another. */
final class SwarmFaultsRow implements SwarmRow {
  private static final String VICTIM = "b1";

  @Override
  public String name() {
    return "faults";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    The nodes of b and c fetch a model, and a1 is killed once each chunk is on one of their
    disks. Then five nodes fetch another, and b1 is killed at half and restarted. All must
    finish. The chunks are the payload that all nodes got beyond one copy each, in MiB.
    """
        .lines()
        .toList();
  }

  @Override
  public Readings run(SwarmMesh mesh, Scale scale) throws IOException, InterruptedException {
    return new Readings()
        .with("source_dies_chunks", killSource(mesh, scale) / Chunker.TARGET_BYTES)
        .with("restart_chunks", restartFetcher(mesh, scale) / Chunker.TARGET_BYTES);
  }

  private static double killSource(SwarmMesh mesh, Scale scale)
      throws IOException, InterruptedException {
    List<String> hosts = List.of("b1", "b2", "c1", "c2");
    Path file = mesh.push("orphan", SwarmMesh.padding("orphan", scale));
    Map<String, Long> before = mesh.fetchedBytes(hosts);
    List<WatchedLoad> loads = mesh.load("orphan", hosts);
    await(() -> loads.stream().allMatch(load -> load.share() > 0));
    List<Path> directories = new ArrayList<>();
    for (String host : hosts) {
      directories.add(mesh.sites().node(host).process().directory());
    }
    try (ArrivedChunks arrived = new ArrivedChunks(file, directories)) {
      await(arrived::areAll);
    }
    WanNode source = mesh.sites().node(SwarmMesh.SOURCE);
    source.process().kill();
    System.out.println(
        "  at the death of a1, the nodes had "
            + loads.stream().map(load -> Math.round(100 * load.share()) + "%").toList());
    WatchedLoad.awaitAll(loads);
    double excess = excessBytes(mesh, before, file);
    source.start();
    mesh.sites().mesh().awaitMembers();
    return excess;
  }

  private static double restartFetcher(SwarmMesh mesh, Scale scale)
      throws IOException, InterruptedException {
    Path file = mesh.push("resumed", SwarmMesh.padding("resumed", scale));
    Map<String, Long> before = mesh.fetchedBytes(SwarmMesh.FETCHERS);
    List<WatchedLoad> loads = new ArrayList<>(mesh.load("resumed", SwarmMesh.FETCHERS));
    WatchedLoad doomed = loads.remove(SwarmMesh.FETCHERS.indexOf(VICTIM));
    await(() -> doomed.share() >= 0.5);
    // The counter begins anew after the restart.
    before.merge(VICTIM, -mesh.fetchedBytes(VICTIM), Long::sum);
    WanNode victim = mesh.sites().node(VICTIM);
    victim.process().kill();
    victim.start();
    mesh.sites().mesh().awaitMembers();
    loads.addAll(mesh.load("resumed", List.of(VICTIM)));
    WatchedLoad.awaitAll(loads);
    return excessBytes(mesh, before, file);
  }

  private static double excessBytes(SwarmMesh mesh, Map<String, Long> before, Path file)
      throws IOException, InterruptedException {
    long excess = 0;
    for (Map.Entry<String, Long> node : before.entrySet()) {
      excess += Math.max(0, mesh.fetchedBytes(node.getKey()) - node.getValue() - Files.size(file));
    }
    return (double) excess;
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await().pollInSameThread().atMost(Duration.ofMinutes(3)).until(condition);
  }
}
