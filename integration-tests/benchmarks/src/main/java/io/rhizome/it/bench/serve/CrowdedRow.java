// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.resources.ControlGroup;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/** Sends random requests for ten times as many models as fit in memory. */
final class CrowdedRow implements ServeRow {
  private static final int PER_PLACE = 10;
  private static final int LAYERS = 4;

  /** The memory of one model: its 16 MiB file plus overhead. */
  private static final long MODEL_BYTES = 17L << 20;

  /** The memory of a node without models, including its reserve for requests. */
  private static final long NODE_BYTES = 512L << 20;

  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final Duration REFERENCE_TIME = Duration.ofSeconds(20);

  /** The number of models for which the node has memory. */
  private static final int PLACES = 20;

  private static final long MEMORY_BYTES = NODE_BYTES + PLACES * MODEL_BYTES;

  @Override
  public String name() {
    return "crowded";
  }

  @Override
  public Object kind() {
    return name();
  }

  private static Duration time(Scale scale) {
    return scale.seconds(60, 30);
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "%d models of 16 MiB, on a node in a control group of %d MiB, which has room for about %d;"
            .formatted(PER_PLACE * PLACES, MEMORY_BYTES >> 20, PLACES),
        "asked at random for %d s, at the rate at which a loop sustained the same requests for %d s"
            .formatted(time(scale).toSeconds(), REFERENCE_TIME.toSeconds()),
        "that keeps the %d models used last, loads the others, and runs one request at a time;"
            .formatted(PLACES),
        "share: requests answered within " + LIMIT.toSeconds() + " s; unexplained: failures that",
        "do not say when to try again; loaded: models in memory at the end");
  }

  @Override
  public Optional<String> skipReason() {
    return ControlGroup.missing();
  }

  @Override
  public ServeMesh createMesh(Checkout checkout) throws IOException, InterruptedException {
    return ServeMesh.start(checkout, Optional.of(ControlGroup.ofMemory(MEMORY_BYTES)));
  }

  @Override
  public Readings run(ServeMesh mesh, Scale scale) throws IOException, InterruptedException {
    int models = PER_PLACE * PLACES;
    Path file = mesh.directory().resolve("dense.onnx");
    RandomModels.writeDense(file, LAYERS);
    for (int i = 0; i < models; i++) {
      mesh.operate("model", "push", file.toString(), "--name", modelName(i));
    }
    Random random = new Random(scale.seed());
    double perSecond = referenceRate(file, models, PLACES, random, REFERENCE_TIME);
    PacedRequests requests = new PacedRequests(mesh.client(), LIMIT);
    int count = (int) Math.ceil(perSecond * time(scale).toSeconds());
    requests.send(count, perSecond, () -> request(random.nextInt(models)));
    return new Readings()
        .with("loaded", mesh.loadedModels())
        .with("requests_per_s", perSecond)
        .with("share", (double) requests.answered() / count)
        .with("unexplained", requests.unexplained());
  }

  private static String modelName(int model) {
    return "dense-" + model;
  }

  private static ModelInferRequest request(int model) {
    ByteBuffer zeros = ByteBuffer.allocate(RandomModels.DENSE_WIDTH * Float.BYTES);
    return RandomModels.request(modelName(model), zeros, RandomModels.DENSE_WIDTH);
  }

  /** Returns the requests per second of one thread with an LRU cache of models. */
  private static double referenceRate(
      Path file, int models, int places, Random random, Duration time) throws IOException {
    Map<Integer, ReferenceLoop> loaded = new LinkedHashMap<>(places, 0.75f, true);
    try {
      int requests = 0;
      long start = System.nanoTime();
      long took = 0;
      while (took < time.toNanos()) {
        int model = random.nextInt(models);
        ReferenceLoop next = loaded.get(model);
        if (next == null) {
          if (loaded.size() == places) {
            Iterator<ReferenceLoop> oldestFirst = loaded.values().iterator();
            oldestFirst.next().close();
            oldestFirst.remove();
          }
          next = new ReferenceLoop(file);
          loaded.put(model, next);
        }
        next.runOnce(request(model));
        requests++;
        took = System.nanoTime() - start;
      }
      return requests * 1e9 / took;
    } finally {
      loaded.values().forEach(ReferenceLoop::close);
    }
  }
}
