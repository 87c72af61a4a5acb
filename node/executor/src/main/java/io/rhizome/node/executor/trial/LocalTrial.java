// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.trial;

import io.rhizome.node.executor.Batching;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.local.LocalExecutor;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/** Runs a model in this process, with the executor and the steps that a node uses. Blocks. */
public final class LocalTrial implements AutoCloseable {
  private static final Digest ID = Digest.sha256(new byte[0]);

  /** The user can interrupt a model that takes longer than they want to wait. */
  private static final long LIMIT_NANOS = TimeUnit.DAYS.toNanos(1);

  private final LocalExecutor executor =
      LocalExecutor.start(new ExecutorConfig(1, 1), Runnable::run);

  /**
   * Loads a model on the CPU, without the trial of batches.
   *
   * @param files the path of each file, by its name in the manifest
   * @param folder an empty folder, in which the files are gathered
   */
  public void load(Manifest model, Map<String, Path> files, Path folder)
      throws IOException, InferenceException, InterruptedException {
    for (Map.Entry<String, Path> file : files.entrySet()) {
      try {
        Files.createLink(folder.resolve(file.getKey()), file.getValue().toRealPath());
      } catch (IOException onAnotherDisk) {
        Files.copy(file.getValue(), folder.resolve(file.getKey()));
      }
    }
    SortedMap<String, String> parameters = new TreeMap<>(model.parameters());
    parameters.put(Batching.SWITCH, "false");
    Manifest unbatched =
        new Manifest(
            model.name(),
            model.version(),
            model.engine(),
            model.files(),
            model.inputs(),
            model.outputs(),
            parameters,
            model.preprocess(),
            model.postprocess(),
            model.task());
    await(executor.load(ID, unbatched, folder, Device.CPU).toCompletableFuture());
  }

  /** Returns the loaded model's answer. */
  public List<Tensor> run(List<Tensor> inputs) throws InferenceException, InterruptedException {
    CompletableFuture<List<Tensor>> answer = new CompletableFuture<>();
    executor.infer(
        new Executor.Inference(ID, inputs, List.of(), System.nanoTime() + LIMIT_NANOS),
        new Executor.Responses() {
          @Override
          public void onResponse(List<Tensor> outputs) {
            answer.complete(outputs);
          }

          @Override
          public void onCompleted() {
            answer.complete(List.of());
          }

          @Override
          public void onFailed(InferenceException failure) {
            answer.completeExceptionally(failure);
          }
        });
    return await(answer);
  }

  private static <T> T await(CompletableFuture<T> result)
      throws InferenceException, InterruptedException {
    try {
      return result.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof InferenceException failure) {
        throw failure;
      }
      throw new IllegalStateException(e.getCause());
    }
  }

  @Override
  public void close() {
    executor.close();
  }
}
