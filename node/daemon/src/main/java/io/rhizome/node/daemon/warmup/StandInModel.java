// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.warmup;

import io.rhizome.gossip.Residency;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.tasks.TaskOutputs;
import io.rhizome.node.models.store.ModelUse;
import io.rhizome.node.models.store.ReadyModel;
import io.rhizome.node.models.store.ReadyModels;
import io.rhizome.scheduler.admission.Batch;
import io.rhizome.store.Datatype;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.TensorSpec;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The store and the executor of a stand-in node. They have two models, which are always loaded. One
 * answers with its input, and the other gives each text the same vector. Thread-safe.
 */
public final class StandInModel implements ReadyModels, Executor {
  static final String TENSOR = "x";
  private static final int DIMENSIONS = 384;

  private final ReadyModel echo;

  /** The embedders of both stand-ins, so that the entry need not ask the holder for a manifest. */
  private final Map<String, ReadyModel> embedders = new HashMap<>();

  private final List<Residency> resident;
  private final ModelUse use = new ModelUse();
  private final Consumer<Runnable> worker;
  private final ByteBuffer vector =
      ByteBuffer.allocate(DIMENSIONS * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);

  /** Creates the models of a node. They answer on {@code worker}, as real ones leave the loop. */
  public StandInModel(String node, Consumer<Runnable> worker) {
    this.worker = worker;
    echo = model(node, TENSOR + ":FP32[-1]", TENSOR + ":FP32[-1]");
    for (String each : List.of(WarmUpClient.ENTRY, WarmUpClient.HOLDER)) {
      String output = TaskOutputs.EMBEDDING + ":FP32[-1," + DIMENSIONS + "]";
      embedders.put(embedderOf(each), model(embedderOf(each), "text:BYTES[-1]", output));
    }
    resident =
        Stream.of(echo, Objects.requireNonNull(embedders.get(embedderOf(node))))
            .map(held ->
                new Residency(
                    held.manifest().name(), 1, held.id().toString(), Residency.State.READY))
            .toList();
    // Numbers of all magnitudes take all ways through the code that prints them.
    for (int i = 0; i < DIMENSIONS; i++) {
      vector.putFloat(i * Float.BYTES, (float) Math.pow(Math.sin(i + 1), 3) / 7);
    }
  }

  static String embedderOf(String node) {
    return node + "-embed";
  }

  private static ReadyModel model(String name, String input, String output) {
    return new ReadyModel(
        Digest.sha256(name.getBytes(StandardCharsets.UTF_8)),
        new Manifest(
            name,
            1,
            "echo",
            List.of(),
            List.of(TensorSpec.parse(input)),
            List.of(TensorSpec.parse(output)),
            new TreeMap<>()));
  }

  @Override
  public Optional<ReadyModel> ready(String name, long version) {
    return name.equals(echo.manifest().name())
        ? Optional.of(echo)
        : Optional.ofNullable(embedders.get(name));
  }

  @Override
  public CompletableFuture<ReadyModel> loadStored(String name, long version) {
    return CompletableFuture.failedFuture(new IllegalStateException("a stand-in stores no model"));
  }

  @Override
  public ModelUse use(Digest id) {
    return use;
  }

  @Override
  public Optional<SignedManifest> manifest(Digest id) {
    return Optional.empty();
  }

  @Override
  public List<Residency> resident() {
    return resident;
  }

  @Override
  public CompletionStage<Void> load(Digest id, Manifest manifest, Path directory, Device device) {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public CompletionStage<Void> unload(Digest id) {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public Optional<Batch> batch(Inference request) {
    return Optional.of(new Batch(request.model(), 1, 2));
  }

  @Override
  public Cancellable infer(Inference request, Responses responses) {
    List<Tensor> outputs =
        request.model().equals(echo.id())
            ? request.inputs()
            : List.of(
                new Tensor(
                    TaskOutputs.EMBEDDING,
                    Datatype.FP32,
                    List.of(1L, (long) DIMENSIONS),
                    vector.duplicate()));
    worker.accept(() -> {
      responses.onStarted();
      responses.onTimed(new Times(0, 1_000, 1_000, 2_000));
      responses.onResponse(outputs);
      responses.onCompleted();
    });
    return () -> {};
  }

  @Override
  public void close() {}
}
