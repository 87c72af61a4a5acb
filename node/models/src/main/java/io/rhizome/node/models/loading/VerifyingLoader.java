// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.loading;

import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.executor.devices.GpuRoom;
import io.rhizome.node.models.support.BoundedWait;
import io.rhizome.node.models.support.LoadProgress;
import io.rhizome.node.models.support.LoadProgress.Stage;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelException.Code;
import io.rhizome.node.models.support.ModelsConfig;
import io.rhizome.store.FileModelStore;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.Signers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The only class that loads models into the executor. Verifies the signature and all files
 * immediately before each load. Blocks; runs only on the models thread.
 */
public final class VerifyingLoader {
  private static final Logger LOG = LoggerFactory.getLogger(VerifyingLoader.class);
  private static final String TORCHSCRIPT = ".pt";

  private final ModelsConfig config;
  private final FileModelStore store;
  private final Executor executor;
  private final Signers signers;
  private final Function<SignedManifest, Manifest> configured;

  public VerifyingLoader(
      ModelsConfig config,
      FileModelStore store,
      Executor executor,
      Signers signers,
      Function<SignedManifest, Manifest> configured) {
    this.config = config;
    this.store = store;
    this.executor = executor;
    this.signers = signers;
    this.configured = configured;
  }

  /** Decides where a model runs; {@code LOCAL_FAULT} if the chosen device cannot run it. */
  DeviceChoice.Placement place(SignedManifest manifest, DeviceChoice choice, GpuRoom room)
      throws ModelException {
    try {
      return executor.place(manifest.id(), configured.apply(manifest), choice, room);
    } catch (InferenceException e) {
      throw failure("loading " + manifest, e);
    }
  }

  /** Fails before an upload if this machine lacks the model's engine. */
  public void requireEngine(SignedManifest manifest) throws ModelException {
    try {
      executor.requireEngine(manifest.manifest().engine());
    } catch (InferenceException e) {
      throw failure("loading " + manifest, e);
    }
  }

  void load(SignedManifest manifest, Device device, Consumer<LoadProgress> progress)
      throws ModelException, IOException {
    if (!manifest.trustedBy(signers)) {
      throw new ModelException(Code.UNTRUSTED, "no trusted key signed " + manifest);
    }
    report(progress, Stage.VERIFYING, manifest);
    Path directory = store.materialise(manifest);
    if (manifest.manifest().engine().equals(ModelFile.PYTORCH)) {
      for (Manifest.File file : manifest.manifest().files()) {
        if (file.name().endsWith(TORCHSCRIPT)) {
          requireTorchScript(directory.resolve(file.name()));
        }
      }
    }
    report(progress, Stage.LOADING, manifest);
    String what = "loading " + manifest;
    try {
      BoundedWait.forResult(
          executor.load(manifest.id(), configured.apply(manifest), directory, device),
          config.loadTimeout(),
          what);
    } catch (ExecutionException e) {
      throw failure(what, BoundedWait.cause(e));
    } catch (ModelException e) {
      // The load may still finish, which would leave an untracked model in memory.
      executor
          .unload(manifest.id())
          .whenComplete((done, failure) -> LOG.info("dropped a model: {}", e.getMessage()));
      throw e;
    }
  }

  private static void requireTorchScript(Path file) throws ModelException {
    if (!ModelFile.engineOf(file).equals(ModelFile.PYTORCH)) {
      throw new ModelException(
          Code.INVALID, file.getFileName() + " is an ONNX file; push it with --engine onnx");
    }
  }

  public void unload(SignedManifest manifest) throws ModelException {
    String what = "unloading " + manifest;
    try {
      BoundedWait.forResult(executor.unload(manifest.id()), config.loadTimeout(), what);
    } catch (ExecutionException e) {
      throw failure(what, BoundedWait.cause(e));
    }
  }

  public static void report(Consumer<LoadProgress> progress, Stage stage, SignedManifest manifest) {
    long bytes = manifest.manifest().files().stream().mapToLong(Manifest.File::bytes).sum();
    progress.accept(
        new LoadProgress(stage, bytes, bytes, 0, 0, manifest.id(), manifest.manifest().version()));
  }

  private static ModelException failure(String what, Throwable cause) {
    String message = what + ": " + cause.getMessage();
    if (!(cause instanceof InferenceException e)) {
      return new ModelException(Code.INVALID, what + ": " + cause, cause);
    }
    return switch (e.code()) {
      case OUT_OF_MEMORY -> new ModelException(Code.OUT_OF_MEMORY, message, e);
      case LOCAL_FAULT -> new ModelException(Code.LOCAL_FAULT, message, e);
      case CLOSED, OVERLOADED, DEADLINE_EXCEEDED, CANCELLED ->
          new ModelException(Code.UNAVAILABLE, message, e);
      case INVALID_ARGUMENT, NOT_LOADED, MODEL_FAILED, UNLOADABLE ->
          new ModelException(Code.INVALID, message, e);
    };
  }
}
