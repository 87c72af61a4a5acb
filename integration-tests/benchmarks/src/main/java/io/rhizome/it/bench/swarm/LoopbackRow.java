// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.swarm;

import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.OperatorKey;
import io.rhizome.it.PaddedModel;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.TlsCopy;
import io.rhizome.it.bench.resources.ProcessCounters;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Random;

/** Compares the fetch of a large file on loopback with a TLS copy that is hashed and forced. */
final class LoopbackRow implements SwarmRow {

  @Override
  public String name() {
    return "loopback";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    A node fetches a TorchScript model padded to %d MB from another, after two of a tenth of
    that size. The reference copies the same file through a JDK TLS socket, computes its SHA-256
    and forces it to disk. rate_ratio: its time / the time until the node has the file verified
    and on disk. cpu_s_per_gb: of both nodes. memory_growth_mb: of the fetching process.
    """
        .formatted(bytes(scale) / 1_000_000)
        .lines()
        .toList();
  }

  @Override
  public Readings run(SwarmMesh mesh, Scale scale) throws IOException, InterruptedException {
    Checkout checkout = mesh.checkout;
    Random random = new Random(scale.seed());
    try (LocalMesh nodes = LocalMesh.create(checkout, 2);
        TlsCopy reference = new TlsCopy(nodes.directory())) {
      nodes.startAll();
      nodes.awaitMembers();
      Path file = nodes.directory().resolve("model.pt");
      for (String model : List.of("first", "second")) {
        PaddedModel.write(checkout.digitsModel(), file, bytes(scale) / 10, random);
        var _ = compare(nodes, reference, file, model);
      }
      PaddedModel.write(checkout.digitsModel(), file, bytes(scale), random);
      return compare(nodes, reference, file, "large");
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot set up the TLS copy", e);
    }
  }

  @Override
  public boolean needsSites() {
    return false;
  }

  private static int bytes(Scale scale) {
    return scale.of(2_000_000_000, 300_000_000);
  }

  private static Readings compare(LocalMesh nodes, TlsCopy reference, Path file, String model)
      throws IOException, InterruptedException {
    nodes.pushDigits(1, file, model);
    nodes.awaitHolders(model, 1);
    // Neither copy should wait for the disk to take the original.
    try (FileChannel original = FileChannel.open(file, StandardOpenOption.WRITE)) {
      original.force(true);
    }
    Path copy = file.resolveSibling(model + ".copy");
    double copySeconds = reference.copyDurably(file, copy);
    OperatorKey operator = OperatorKey.read(nodes.operatorKey());
    double memoryBefore = ProcessCounters.residentMb(nodes.node(2).pid());
    double cpuBefore = cpuSeconds(nodes);
    WatchedLoad load = WatchedLoad.begin(operator, nodes.client(2), model);
    double seconds = load.awaitStored();
    double megabytes = Files.size(file) / 1e6;
    Readings readings =
        new Readings()
            .with("copy_mb_s", megabytes / copySeconds)
            .with("fetch_mb_s", megabytes / seconds)
            .with("rate_ratio", copySeconds / seconds)
            .with("cpu_s_per_gb", (cpuSeconds(nodes) - cpuBefore) / (megabytes / 1e3))
            .with(
                "memory_growth_mb", ProcessCounters.residentMb(nodes.node(2).pid()) - memoryBefore);
    WatchedLoad.awaitAll(List.of(load));
    return readings;
  }

  private static double cpuSeconds(LocalMesh nodes) throws IOException {
    return ProcessCounters.cpuSeconds(nodes.node(1).pid())
        + ProcessCounters.cpuSeconds(nodes.node(2).pid());
  }
}
