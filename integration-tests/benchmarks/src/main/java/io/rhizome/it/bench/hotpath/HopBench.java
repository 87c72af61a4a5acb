// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.hotpath;

import io.grpc.StatusRuntimeException;
import io.rhizome.gossip.NodeId;
import io.rhizome.it.Checkout;
import io.rhizome.it.InferResponses;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.PortPlan;
import io.rhizome.it.PublicPortClient;
import io.rhizome.it.bench.Benchmark;
import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.LoadClient;
import io.rhizome.it.bench.Result;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.v1.StatusRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;

/** Measures the cost of one mesh hop relative to a plain gRPC proxy. */
public final class HopBench implements Benchmark {
  private static final String RIVAL = "a plain gRPC proxy";
  private static final int SMALL = 1024;
  private static final int LARGE = 600 * 1024;
  private static final Comparison.Load ONE_SMALL = new Comparison.Load(SMALL, 1);
  private static final Comparison.Load MANY_SMALL = new Comparison.Load(SMALL, 64);
  private static final Comparison.Load SOME_LARGE = new Comparison.Load(LARGE, 8);
  private static final List<Comparison.Load> LOADS =
      List.of(
          ONE_SMALL,
          new Comparison.Load(SMALL, 8),
          MANY_SMALL,
          new Comparison.Load(LARGE, 1),
          SOME_LARGE,
          new Comparison.Load(LARGE, 64));
  private static final Duration CALL_LIMIT = Duration.ofSeconds(5);
  private static final Duration SPREAD_LIMIT = Duration.ofSeconds(20);
  private static final Duration ALLOCATION_WINDOW = Duration.ofSeconds(1);
  private static final int HOLDER = 1;
  private static final int OTHER = 2;

  private final boolean quick;
  private final Comparison.Timing timing;
  private final int cores = Runtime.getRuntime().availableProcessors();

  public HopBench(boolean quick) {
    this.quick = quick;
    this.timing =
        new Comparison.Timing(quick ? 10 : 14, 60, Duration.ofMillis(60), Duration.ofMillis(250));
  }

  @Override
  public String name() {
    return "hop";
  }

  @Override
  public List<String> method() {
    return """
    The mesh has two nodes; node-1 holds the echo model. One closed-loop client sends 1 KB and
    600 KB of FP32 with 1, 8 and 64 calls in flight, on at most %d connections.
    The targets alternate:
    %s.
    direct: client -> node-1's public port, plaintext.
    proxy: client -> a plain event-loop-affine grpc-java proxy in its own process (%d event
    loops, JVM %s) -> node-1's public services, over TLS 1.3 with the mesh port's provider
    (BoringSSL) and cipher (AES-128-GCM).
    hop: client -> node-2's public port -> node-1, with all checks enabled.
    CPU: user and kernel time, during the window, of the process that the client calls.
    p50_added_ratio: (hop - direct) / (proxy - direct) for p50 at 1 KB c=1.
    cpu_ratio, rps_ratio: hop / proxy for CPU per request and requests/s at 1 KB c=64.
    rps_600k_ratio: hop / proxy for requests/s at 600 KB c=8.
    entry_bytes, holder_bytes, proxy_bytes: heap allocated for each request at 1 KB c=64, by
    node-2, by node-1 behind it, and by the proxy.
    The ratios compare means over all rounds. The table shows medians.
    """
        .formatted(cores, timing.method(), cores, String.join(" ", ProxyProcess.JVM_FLAGS))
        .lines()
        .toList();
  }

  @Override
  public Result run(Checkout checkout) throws IOException, InterruptedException {
    int tlsPort = PortPlan.freeTcpPort();
    try (LocalMesh mesh = LocalMesh.create(checkout, 2)) {
      mesh.node(HOLDER).start("--set", "api.tlsPort=" + tlsPort);
      mesh.node(OTHER).start();
      mesh.awaitReady();
      mesh.pushBuiltIn(HOLDER, Echo.MODEL);
      awaitPath(mesh.client(HOLDER), List.of("node-1"));
      awaitPath(mesh.client(OTHER), List.of("node-2", "node-1"));
      try (ProxyProcess proxy = new ProxyProcess(tlsPort, id(mesh.client(HOLDER)), cores)) {
        return compare(
            new Target("direct", mesh.node(HOLDER).apiPort(), mesh.node(HOLDER).pid()),
            new Target("proxy", proxy.port(), proxy.pid()),
            new Target("hop", mesh.node(OTHER).apiPort(), mesh.node(OTHER).pid()));
      }
    }
  }

  private static NodeId id(PublicPortClient node) {
    return NodeId.parse(
        node.admin(CALL_LIMIT).status(StatusRequest.getDefaultInstance()).getNodeId());
  }

  private static void awaitPath(PublicPortClient entry, List<String> path) {
    ModelInferRequest request = Echo.request(SMALL);
    Awaitility.await("a response via " + path)
        .atMost(SPREAD_LIMIT)
        .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
        .until(() -> InferResponses.nodes(entry.infer(request, CALL_LIMIT)).equals(path));
  }

  /** Returns the heap that a process allocates for each small request to a target. */
  private double allocatedBytes(Target target, long pid) throws IOException, InterruptedException {
    try (LoadClient client = new LoadClient(target.port(), cores)) {
      byte[] request = Echo.request(SMALL).toByteArray();
      AllocatedBytes before = AllocatedBytes.read(pid);
      LoadClient.Window window =
          client.run(
              request, SMALL, MANY_SMALL.concurrency(), Duration.ZERO, ALLOCATION_WINDOW, () -> 0);
      return (double) AllocatedBytes.read(pid).since(before) / window.latencies().count();
    }
  }

  private Result compare(Target direct, Target proxy, Target hop)
      throws IOException, InterruptedException {
    Comparison comparison = new Comparison(timing, cores, LOADS, List.of(direct, proxy, hop));
    comparison.run();
    System.out.println();
    System.out.print(comparison.table());
    List<Figure> reported =
        List.of(
            Figure.reported("entry_bytes", allocatedBytes(hop, hop.pid())),
            Figure.reported("holder_bytes", allocatedBytes(hop, direct.pid())),
            Figure.reported("proxy_bytes", allocatedBytes(proxy, proxy.pid())));
    double base = comparison.mean(ONE_SMALL, direct, Comparison.Measured::p50Micros);
    double added = comparison.mean(ONE_SMALL, hop, Comparison.Measured::p50Micros) - base;
    double proxyAdded = comparison.mean(ONE_SMALL, proxy, Comparison.Measured::p50Micros) - base;
    return new Result(
        name(),
        method(),
        quick,
        0,
        List.of(
            Figure.reported("p50_added_ratio", added / proxyAdded)
                .against(RIVAL, Figure.Better.LOWER),
            Figure.reported(
                    "cpu_ratio",
                    comparison.ratio(MANY_SMALL, hop, proxy, Comparison.Measured::cpuMicros))
                .against(RIVAL, Figure.Better.LOWER),
            Figure.reported(
                    "rps_ratio",
                    comparison.ratio(MANY_SMALL, hop, proxy, Comparison.Measured::perSecond))
                .against(RIVAL, Figure.Better.HIGHER),
            Figure.reported(
                    "rps_600k_ratio",
                    comparison.ratio(SOME_LARGE, hop, proxy, Comparison.Measured::perSecond))
                .against(RIVAL, Figure.Better.HIGHER)),
        reported,
        comparison.rows(),
        Map.of());
  }
}
