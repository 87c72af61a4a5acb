// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.reach;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.engine.RealOllama;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanHost;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanMesh;
import io.rhizome.it.wan.WanSite;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/** Copies an Ollama model from three holders and from one, and to two nodes of a site at once. */
final class SourcesRow implements MeshRow<SourcesRow.Sites> {
  private static final int OLLAMA_PORT = 11_434;

  /** Thin enough that the links set the time, and not the processors that five nodes share. */
  private static final WanLink UPLINK = WanLink.ofMillis(10).withKbit(30_000);

  /** Nodes 1 to 3 hold the model. Nodes 4 and 5 share the fourth site. */
  record Sites(WanMesh mesh) implements MeshRow.Workload {}

  @Override
  public String name() {
    return "sources";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    three sites have a model of 145 MB, each behind 30 Mbit/s and 10 ms. A fourth site has a fast
    link and two nodes. site_copies: the bytes that enter it while both run `model pull`, headers
    included / the model's. ratio: the time of one `model pull` there / that with one holder left.
    """
        .lines()
        .toList();
  }

  @Override
  public Optional<String> skipReason() throws IOException {
    return RealOllama.isInstalled() ? WanBed.missing() : Optional.of(RealOllama.MISSING);
  }

  @Override
  public String kind() {
    return name();
  }

  @Override
  public Sites createMesh(Checkout checkout) throws IOException, InterruptedException {
    WanMesh mesh =
        WanMesh.create(
            checkout,
            bed -> {
              List<WanHost> hosts = new ArrayList<>();
              for (String site : List.of("a", "b", "c")) {
                hosts.add(bed.addSite(site, UPLINK).addHost());
              }
              WanSite receiving = bed.addSite("d", WanLink.UNSHAPED);
              hosts.add(receiving.addHost());
              hosts.add(receiving.addHost());
              return hosts;
            });
    return mesh.setUp(() -> {
      for (int i = 1; i <= 5; i++) {
        mesh.own(new RealOllama(OLLAMA_PORT, i <= 3, mesh.node(i).host()::wrap));
      }
      mesh.startAll("--set", "engines=http://127.0.0.1:" + OLLAMA_PORT);
      return new Sites(mesh);
    });
  }

  @Override
  public Readings run(Sites sites, Scale scale) throws IOException, InterruptedException {
    WanMesh mesh = sites.mesh();
    WanSite receiving = mesh.node(4).host().site();
    awaitHolders(mesh, 3);
    long before = receiving.bytesIn();
    double both = secondsToPull(mesh, 4, 5);
    double copies = (double) (receiving.bytesIn() - before) / Files.size(RealOllama.weights());
    remove(mesh, 4, 5);
    awaitHolders(mesh, 3);
    double three = secondsToPull(mesh, 4);
    remove(mesh, 2, 3, 4);
    awaitHolders(mesh, 1);
    double one = secondsToPull(mesh, 4);
    return new Readings()
        .with("both_s", both)
        .with("site_copies", copies)
        .with("three_s", three)
        .with("one_s", one)
        .with("ratio", three / one);
  }

  /** Waits until both receivers see their Ollama, and the model on exactly the first nodes. */
  private static void awaitHolders(WanMesh mesh, int holders) {
    String row =
        "(?s).*%s +- +(node-[1-%d] ){%d} *-.*".formatted(RealOllama.MODEL, holders, holders);
    for (int node : List.of(4, 5)) {
      ThreeSites.require(
          holders + " holders",
          () ->
              operate(mesh, node, "model", "ls").matches(row)
                  && operate(mesh, node, "engine", "ls").contains("ready"));
    }
  }

  private static void remove(WanMesh mesh, int... nodes) throws IOException, InterruptedException {
    for (int node : nodes) {
      operate(mesh, node, "model", "rm", RealOllama.MODEL);
    }
  }

  private static double secondsToPull(WanMesh mesh, int... nodes)
      throws IOException, InterruptedException {
    List<Callable<String>> pulls =
        IntStream.of(nodes)
            .<Callable<String>>mapToObj(
                node -> () -> operate(mesh, node, "model", "pull", RealOllama.MODEL))
            .toList();
    long startNanos = System.nanoTime();
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (Future<String> pull : threads.invokeAll(pulls)) {
        pull.get();
      }
    } catch (ExecutionException e) {
      throw new IOException("a copy has failed: " + e.getCause(), e);
    }
    return (System.nanoTime() - startNanos) / 1e9;
  }

  private static String operate(WanMesh mesh, int node, String... arguments)
      throws IOException, InterruptedException {
    return mesh.node(node).tryToOperateInProcess(arguments).orThrow().out();
  }
}
