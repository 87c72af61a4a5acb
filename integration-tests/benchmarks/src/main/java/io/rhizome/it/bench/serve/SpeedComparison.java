// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import io.rhizome.it.bench.CompilerTime;
import io.rhizome.it.bench.JitActivity;
import io.rhizome.it.bench.ProcessCounters;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Compares a node with a {@link ReferenceLoop} on the same model and request. The two alternate in
 * short turns, because the speed of a shared machine drifts by more than the measured difference.
 */
final class SpeedComparison {
  private static final int CORES = Runtime.getRuntime().availableProcessors();
  private static final int CLIENTS = 16;
  private static final int MAX_WARM_UPS = 45;
  private static final int BATCH_TRIALS = 3;
  private static final List<Integer> BATCHES = List.of(1, 2, 4, 8, 16);
  private static final Duration CPU_TURN = Duration.ofMillis(300);
  private static final Duration WINDOW = Duration.ofSeconds(1);
  private static final Duration LEAD_IN = Duration.ofMillis(200);
  private static final Duration CALL_LIMIT = Duration.ofSeconds(20);

  private final ServeMesh mesh;
  private final ReferenceLoop reference;
  private final ModelInferRequest request;
  private final Scale scale;
  private final CompilerTime compilers;

  /**
   * Prepares a comparison.
   *
   * @param request one row of the model's own tensors
   */
  SpeedComparison(ServeMesh mesh, ReferenceLoop reference, ModelInferRequest request, Scale scale) {
    this.mesh = mesh;
    this.reference = reference;
    this.request = request;
    this.scale = scale;
    this.compilers = new CompilerTime(List.of(mesh.node().pid()));
  }

  /** Describes the method. */
  static List<String> method(Scale scale) {
    return List.of(
        "The reference loop runs in this process, with a node's session options.",
        "cpu_ratio: CPU of the node's process per request (one client, JIT threads excluded) over",
        "that of a call in the loop; means of %d alternating turns of %d ms."
            .formatted(cpuTurns(scale), CPU_TURN.toMillis()),
        "Throughput: means of %d alternating windows of %d ms."
            .formatted(rounds(scale), WINDOW.toMillis()),
        "In a window, the node's throughput is the least-squares slope of responses over time.",
        "batch_gain_share: the node with %d clients over the loop on all cores, with the best of"
            .formatted(CLIENTS),
        "the batch sizes " + BATCHES + ". batch_gain: the same clients over one client per core.");
  }

  private static int cpuTurns(Scale scale) {
    return scale.of(30, 20);
  }

  private static int rounds(Scale scale) {
    return scale.of(16, 11);
  }

  /**
   * Warms up the JIT with a small model, which takes seconds instead of minutes, then with this
   * one.
   */
  void warmUp() throws IOException, InterruptedException {
    for (ModelInferRequest warming : List.of(mesh.digitsRequest(), request)) {
      new JitActivity(List.of(mesh.node().pid()))
          .warmUpUntilIdle(
              MAX_WARM_UPS,
              number ->
                  "warm-up %d, %.0f requests/s".formatted(number, throughput(warming, CLIENTS)));
    }
  }

  /** Adds the CPU time per request to {@code readings}. */
  void measureCpu(Readings readings) throws IOException, InterruptedException {
    int turns = cpuTurns(scale);
    double referenceMillis = 0;
    double nodeMillis = 0;
    for (int i = 0; i < turns; i++) {
      referenceMillis += reference.run(request, 1, 1, CPU_TURN).cpuMillis() / turns;
      nodeMillis += nodeCpuMillis() / turns;
    }
    readings
        .with("reference_cpu_ms", referenceMillis)
        .with("node_cpu_ms", nodeMillis)
        .with("cpu_ratio", nodeMillis / referenceMillis);
  }

  /** Measures whole requests. The first one refills the CPU caches, as in the reference loop. */
  private double nodeCpuMillis() throws IOException {
    mesh.load().call(request, CALL_LIMIT);
    double before = nodeCpuSeconds();
    long end = System.nanoTime() + CPU_TURN.toNanos();
    int calls = 0;
    do {
      mesh.load().call(request, CALL_LIMIT);
      calls++;
    } while (System.nanoTime() - end < 0);
    return 1e3 * (nodeCpuSeconds() - before) / calls;
  }

  /** Adds the node's throughput, compared with the loop at its best batch size. */
  void measureBatchShare(Readings readings) throws IOException, InterruptedException {
    int batch = bestBatch();
    double loop = 0;
    double node = 0;
    for (int i = 0; i < rounds(scale); i++) {
      loop += reference.run(request, batch, CORES, WINDOW).rowsPerSecond() / rounds(scale);
      node += throughput(request, CLIENTS) / rounds(scale);
    }
    readings
        .with("reference_batch", batch)
        .with("reference_batches_per_s", loop)
        .with("node_many_per_s", node)
        .with("batch_gain_share", node / loop);
  }

  /** Adds the ratio of the node's throughput with and without queued requests. */
  void measureBatchGain(Readings readings) throws IOException, InterruptedException {
    double few = 0;
    double many = 0;
    for (int i = 0; i < rounds(scale); i++) {
      few += throughput(request, CORES) / rounds(scale);
      many += throughput(request, CLIENTS) / rounds(scale);
    }
    readings
        .with("node_few_per_s", few)
        .with("node_many_per_s", many)
        .with("batch_gain", many / few);
  }

  /** Tries the sizes in several passes, so that one slow moment cannot hide the best size. */
  private int bestBatch() throws IOException, InterruptedException {
    int best = 1;
    double most = 0;
    for (int i = 0; i < BATCH_TRIALS * BATCHES.size(); i++) {
      int batch = BATCHES.get(i % BATCHES.size());
      double perSecond = reference.run(request, batch, CORES, WINDOW.dividedBy(2)).rowsPerSecond();
      if (perSecond > most) {
        most = perSecond;
        best = batch;
      }
    }
    return best;
  }

  private double throughput(ModelInferRequest sent, int clients)
      throws IOException, InterruptedException {
    return mesh.load().throughput(sent.toByteArray(), clients, LEAD_IN, WINDOW);
  }

  /** Returns the node's CPU time, excluding its JIT compilers. */
  private double nodeCpuSeconds() throws IOException {
    return ProcessCounters.cpuSeconds(mesh.node().pid()) - compilers.seconds();
  }
}
