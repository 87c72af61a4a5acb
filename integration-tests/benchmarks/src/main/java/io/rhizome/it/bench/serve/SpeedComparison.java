// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import io.rhizome.it.bench.JitActivity;
import io.rhizome.it.bench.LoadClient;
import io.rhizome.it.bench.Median;
import io.rhizome.it.bench.ProcessCounters;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Compares a node with a {@link ReferenceLoop} on the same model and request: in each round, all
 * ways are measured one after the other.
 */
final class SpeedComparison {
  private static final int CORES = Runtime.getRuntime().availableProcessors();
  private static final int CLIENTS = 16;
  private static final List<Integer> BATCHES = List.of(2, 4, 8, 16);
  private static final Duration WARM_UP = Duration.ofSeconds(2);
  private static final Duration LEAD_IN = Duration.ofMillis(500);

  private final ServeMesh mesh;
  private final ReferenceLoop reference;
  private final ModelInferRequest request;
  private final Duration window;
  private final Map<String, double[]> rounds = new TreeMap<>();

  private SpeedComparison(
      ServeMesh mesh, ReferenceLoop reference, ModelInferRequest request, Duration window) {
    this.mesh = mesh;
    this.reference = reference;
    this.request = request;
    this.window = window;
  }

  /** The method of the comparison, in a few lines. */
  static List<String> method(Scale scale) {
    return List.of(
        "%d rounds of %d s windows, each of these in turn, medians; the reference loop runs in this"
            .formatted(rounds(scale), window(scale).toSeconds()),
        "process, with a node's session options; cpu_ratio: CPU of the node's process for a"
            + " request,",
        "its compilers aside, with one client, over that of a row in the loop; node_..._per_s:"
            + " requests a second with a client",
        "for each core and with " + CLIENTS + "; reference_..._per_s: rows a second, one thread a",
        "core, alone and in the best of the batch sizes " + BATCHES);
  }

  private static int rounds(Scale scale) {
    return scale.of(7, 3);
  }

  private static Duration window(Scale scale) {
    return scale.seconds(4, 2);
  }

  /**
   * Measures.
   *
   * @param request with one row of the model's own tensors
   * @param model the file that the node runs
   */
  static Readings run(ServeMesh mesh, ModelInferRequest request, Path model, Scale scale)
      throws IOException, InterruptedException {
    try (ReferenceLoop reference = new ReferenceLoop(model)) {
      return new SpeedComparison(mesh, reference, request, window(scale))
          .run(scale.of(10, 4), rounds(scale));
    }
  }

  /** Warms up the node's JIT with a small model, which takes seconds instead of minutes. */
  private void warmUp(int most) throws IOException, InterruptedException {
    byte[] small = mesh.pushDigits().toByteArray();
    new JitActivity(List.of(mesh.node().pid()))
        .awaitDone(
            most,
            number -> {
              double perSecond = load(small, CLIENTS, WARM_UP).perSecond();
              return "warm-up %d, %.0f requests/s".formatted(number, perSecond);
            });
  }

  private Readings run(int warmUps, int count) throws IOException, InterruptedException {
    warmUp(warmUps);
    byte[] encoded = request.toByteArray();
    int batch = bestBatch();
    for (int i = 0; i < count; i++) {
      double referenceCpu = reference.run(request, 1, 1, window).cpuMillis();
      LoadClient.Window alone = load(encoded, 1, window);
      double nodeCpu = 1e3 * alone.counted() / alone.latencies().count();
      keep("reference_cpu_ms", i, count, referenceCpu);
      keep("node_cpu_ms", i, count, nodeCpu);
      keep("cpu_ratio", i, count, nodeCpu / referenceCpu);
      double single = reference.run(request, 1, CORES, window).rowsPerSecond();
      double best = reference.run(request, batch, CORES, window).rowsPerSecond();
      double few = load(encoded, CORES, window).perSecond();
      LoadClient.Window waiting = load(encoded, CLIENTS, window);
      double many = waiting.perSecond();
      keep("reference_alone_per_s", i, count, single);
      keep("reference_batches_per_s", i, count, best);
      keep("node_many_cpu_ms", i, count, 1e3 * waiting.counted() / waiting.latencies().count());
      keep("node_few_per_s", i, count, few);
      keep("node_many_per_s", i, count, many);
      keep("batch_gain", i, count, many / few);
      keep("batch_gain_share", i, count, many / best);
    }
    Readings readings = new Readings().with("reference_batch", batch);
    rounds.forEach((name, values) -> readings.with(name, Median.of(values)));
    return readings;
  }

  private void keep(String name, int round, int count, double value) {
    rounds.computeIfAbsent(name, first -> new double[count])[round] = value;
  }

  private int bestBatch() throws IOException, InterruptedException {
    int best = 1;
    double most = 0;
    for (int batch : BATCHES) {
      double perSecond = reference.run(request, batch, CORES, window).rowsPerSecond();
      if (perSecond > most) {
        most = perSecond;
        best = batch;
      }
    }
    return best;
  }

  private LoadClient.Window load(byte[] encoded, int clients, Duration time)
      throws IOException, InterruptedException {
    try (LoadClient client = new LoadClient(mesh.node().apiPort(), Math.min(CORES, clients))) {
      return client.run(encoded, 1, clients, LEAD_IN, time, this::nodeCpuSeconds);
    }
  }

  /** The node's processor time without that of its compilers, which have less and less to do. */
  private double nodeCpuSeconds() throws IOException {
    long pid = mesh.node().pid();
    return ProcessCounters.cpuSeconds(pid) - ProcessCounters.compilerSeconds(pid);
  }
}
