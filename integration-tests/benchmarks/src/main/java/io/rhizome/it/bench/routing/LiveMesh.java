// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.routing;

import com.google.protobuf.ByteString;
import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.OperatorKey;
import io.rhizome.it.PublicPortClient;
import io.rhizome.it.bench.resources.ProcessCounters;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Real nodes that all hold a model whose execution time is set by each request. Not thread-safe.
 */
final class LiveMesh implements AutoCloseable {
  private static final String MODEL = "timer";

  /** With a node's number, the name of a model that only this node holds. */
  private static final String NEAR = "near";

  /** So many nodes with runs of 20 ms load the machine as the trial with short runs does. */
  private static final int BUSY_NODES = 6;

  private static final int HOLDER = 1;
  private static final int OTHER = 2;
  private static final int PROBES = 300;
  private static final int PROBE_RUN_MILLIS = 20;
  private static final int BUSY_RUNS = 300;
  private static final int UNCOUNTED_RUNS = 50;
  private static final String HEAP = "96m";
  private static final Duration CALL_LIMIT = Duration.ofSeconds(20);

  private static final Executor OWN_THREAD = task -> new Thread(task).start();

  private final LocalMesh mesh;

  /** Starts the mesh and waits until every node knows all holders. */
  static LiveMesh start(Checkout checkout, LivePlan plan) throws IOException, InterruptedException {
    LocalMesh mesh = LocalMesh.create(checkout, plan.nodes());
    return mesh.setUp(() -> new LiveMesh(mesh, plan));
  }

  private LiveMesh(LocalMesh mesh, LivePlan plan) throws IOException, InterruptedException {
    this.mesh = mesh;
    mesh.useQuickJit();
    mesh.setEnvironment("RHIZOME_HEAP", HEAP);
    mesh.startAll(
        "--set",
        "executor.workers=" + plan.workers(),
        "--set",
        "executor.queue=" + LivePlan.QUEUE_CAPACITY);
    mesh.awaitMembers();
    for (int node = HOLDER; node <= BUSY_NODES; node++) {
      mesh.pushBuiltInAs(
          node, NEAR + node, "timer", "service_millis=" + PROBE_RUN_MILLIS, "scale_input=x");
    }
    mesh.pushBuiltInAs(
        HOLDER, MODEL, "timer", "service_millis=" + plan.serviceMillis(), "scale_input=x");
    mesh.awaitHolders(MODEL, 1);
    OperatorKey operator = OperatorKey.read(mesh.operatorKey());
    for (int i = HOLDER + 1; i <= plan.nodes(); i++) {
      operator.load(mesh.client(i), MODEL, CALL_LIMIT).forEachRemaining(progress -> {});
    }
    mesh.awaitHolders(MODEL, plan.nodes());
    mesh.awaitHolders(NEAR + HOLDER, 1);
  }

  /** The nodes' public ports, in order. */
  List<Integer> ports() {
    return mesh.nodes().stream().map(NodeProcess::apiPort).toList();
  }

  /** Measures what nodes add to the execution time, while the mesh has no other requests. */
  LivePlan.Overhead measureOverhead(int workers) throws InterruptedException {
    long local = meanNanos(HOLDER);
    return new LivePlan.Overhead(local, Math.max(0, meanNanos(OTHER) - local), gapNanos(workers));
  }

  /**
   * Returns the mean latency of requests with zero execution time. They have pauses between them,
   * because real ones find sleeping threads and cold caches. The first half is warm-up.
   */
  private long meanNanos(int entry) throws InterruptedException {
    PublicPortClient client = mesh.client(entry);
    long sum = 0;
    for (int i = 0; i < PROBES; i++) {
      TimeUnit.MILLISECONDS.sleep(PROBE_RUN_MILLIS);
      long start = System.nanoTime();
      var _ = client.infer(request(NEAR + HOLDER, 0), CALL_LIMIT);
      sum += i < PROBES / 2 ? 0 : System.nanoTime() - start;
    }
    return sum / (PROBES / 2);
  }

  /**
   * Returns the time that a worker loses for each run, although the next request waits. Near full
   * load, an error of 0.2 ms moves the median by 6%. So several nodes are busy at once, as in a
   * trial, and their first runs do not count.
   */
  private long gapNanos(int workers) {
    List<CompletableFuture<Long>> nodes =
        IntStream.rangeClosed(HOLDER, BUSY_NODES)
            .mapToObj(node ->
                CompletableFuture.supplyAsync(() -> busyRunNanos(node, workers), OWN_THREAD))
            .toList();
    long eachNanos = nodes.stream().mapToLong(CompletableFuture::join).sum() / nodes.size();
    return Math.max(0, eachNanos - TimeUnit.MILLISECONDS.toNanos(PROBE_RUN_MILLIS));
  }

  /** Keeps the queue of a node filled, and returns the time that a worker needs for each run. */
  private long busyRunNanos(int node, int workers) {
    PublicPortClient client = mesh.client(node);
    long[] endNanos = new long[BUSY_RUNS * workers];
    AtomicInteger begun = new AtomicInteger();
    Runnable caller =
        () -> {
          for (int i = begun.getAndIncrement(); i < endNanos.length; i = begun.getAndIncrement()) {
            var _ = client.infer(request(NEAR + node, 1), CALL_LIMIT);
            endNanos[i] = System.nanoTime();
          }
        };
    Stream.generate(() -> CompletableFuture.runAsync(caller, OWN_THREAD))
        .limit(3L * workers)
        .toList()
        .forEach(CompletableFuture::join);
    Arrays.sort(endNanos);
    return (endNanos[endNanos.length - 1] - endNanos[UNCOUNTED_RUNS * workers - 1])
        / (BUSY_RUNS - UNCOUNTED_RUNS);
  }

  /** Creates a request whose execution time is the mean multiplied by {@code times}. */
  static ModelInferRequest request(double times) {
    return request(MODEL, times);
  }

  private static ModelInferRequest request(String model, double times) {
    ByteBuffer data = ByteBuffer.allocate(Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    data.putFloat(0, (float) times);
    return ModelInferRequest.newBuilder()
        .setModelName(model)
        .addInputs(
            ModelInferRequest.InferInputTensor.newBuilder()
                .setName("x")
                .setDatatype("FP32")
                .addShape(1))
        .addRawInputContents(ByteString.copyFrom(data))
        .build();
  }

  /** CPU seconds that all nodes have used. */
  double cpuSeconds() throws IOException {
    double seconds = 0;
    for (NodeProcess node : mesh.nodes()) {
      seconds += ProcessCounters.cpuSeconds(node.pid());
    }
    return seconds;
  }

  @Override
  public void close() {
    mesh.close();
  }
}
