// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.routing;

import com.google.protobuf.ByteString;
import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.OperatorKey;
import io.rhizome.it.PublicPortClient;
import io.rhizome.it.bench.ProcessCounters;
import io.rhizome.it.bench.Samples;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.List;

/**
 * Real nodes that all hold a model whose execution time is set by each request. Not thread-safe.
 */
final class LiveMesh implements AutoCloseable {
  private static final String MODEL = "timer";

  /** A model that only the first node holds, used to measure a hop. */
  private static final String NEAR = "near";

  private static final int HOLDER = 1;
  private static final int OTHER = 2;
  private static final int PROBES = 300;
  private static final String HEAP = "96m";
  private static final Duration CALL_LIMIT = Duration.ofSeconds(20);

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
    mesh.pushBuiltInAs(HOLDER, NEAR, "timer", "service_millis=0");
    mesh.pushBuiltInAs(
        HOLDER, MODEL, "timer", "service_millis=" + plan.serviceMillis(), "scale_input=x");
    mesh.awaitHolders(MODEL, 1);
    OperatorKey operator = OperatorKey.read(mesh.operatorKey());
    for (int i = HOLDER + 1; i <= plan.nodes(); i++) {
      operator.load(mesh.client(i), MODEL, CALL_LIMIT).forEachRemaining(progress -> {});
    }
    mesh.awaitHolders(MODEL, plan.nodes());
    mesh.awaitHolders(NEAR, 1);
  }

  /** The nodes' public ports, in order. */
  List<Integer> ports() {
    return mesh.nodes().stream().map(NodeProcess::apiPort).toList();
  }

  /** Returns the latency of a request that runs in no time at its idle entry node. */
  long localNanos() {
    return fastNanos(HOLDER);
  }

  /** Returns the latency that one hop adds in an idle mesh. */
  long hopNanos() {
    return Math.max(0, fastNanos(OTHER) - fastNanos(HOLDER));
  }

  /**
   * Estimates the undisturbed latency: the 10th percentile of sequential requests with zero
   * execution time. The first half of the requests is warm-up.
   */
  private long fastNanos(int entry) {
    PublicPortClient client = mesh.client(entry);
    ModelInferRequest request = request(NEAR, 0);
    Samples samples = new Samples();
    for (int i = 0; i < PROBES; i++) {
      long start = System.nanoTime();
      var unused = client.infer(request, CALL_LIMIT);
      if (i >= PROBES / 2) {
        samples.add(System.nanoTime() - start);
      }
    }
    return Samples.merged(List.of(samples)).quantile(0.1);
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
