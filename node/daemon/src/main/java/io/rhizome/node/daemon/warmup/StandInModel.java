// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.warmup;

import io.rhizome.gossip.Residency;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.models.store.ModelUse;
import io.rhizome.node.models.store.ReadyModel;
import io.rhizome.node.models.store.ReadyModels;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.TensorSpec;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The store and the executor of a stand-in node. They have one model, which is always loaded and
 * answers with its input. Thread-safe.
 */
public final class StandInModel implements ReadyModels, Executor {
  static final String TENSOR = "x";

  private final ReadyModel model;
  private final List<Residency> resident;
  private final ModelUse use = new ModelUse();

  public StandInModel(String name) {
    List<TensorSpec> tensors = List.of(TensorSpec.parse(TENSOR + ":FP32[-1]"));
    model =
        new ReadyModel(
            Digest.sha256(name.getBytes(StandardCharsets.UTF_8)),
            new Manifest(name, 1, "echo", List.of(), tensors, tensors, new TreeMap<>()));
    resident = List.of(new Residency(name, 1, model.id().toString(), Residency.State.READY));
  }

  @Override
  public Optional<ReadyModel> ready(String name, long version) {
    return name.equals(model.manifest().name()) ? Optional.of(model) : Optional.empty();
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
  public Cancellable infer(Inference request, Responses responses) {
    responses.onStarted();
    responses.onResponse(request.inputs());
    responses.onCompleted();
    return () -> {};
  }

  @Override
  public void close() {}
}
