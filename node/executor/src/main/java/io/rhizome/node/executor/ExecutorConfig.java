// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import io.rhizome.node.executor.local.LocalExecutor;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The limits of a {@link LocalExecutor}, and the libraries that it uses.
 *
 * @param workers the requests, or parts of requests, that run at once; at least 1
 * @param queueCapacity requests that may wait for a worker, at least 0
 * @param onnxLibraries a directory with ONNX Runtime's libraries, such as those for CUDA; null for
 *     its own, which use the CPU
 * @param llamaServer the program that runs GGUF models; null to search the {@code PATH}
 * @param gpuLibraries the directory that {@code rhizome gpu setup} fills; null for none
 * @param runtimeTrials the directory for trials of OpenVINO; null to keep ONNX Runtime on the CPU
 */
public record ExecutorConfig(
    int workers,
    int queueCapacity,
    @Nullable Path onnxLibraries,
    @Nullable Path llamaServer,
    @Nullable Path gpuLibraries,
    @Nullable Path runtimeTrials) {
  private static final int QUEUE_PER_WORKER = 64;
  private static final int MAX_WORKERS = 1024;
  private static final int MAX_QUEUE = 1 << 20;

  public ExecutorConfig {
    if (workers < 1 || workers > MAX_WORKERS) {
      throw new IllegalArgumentException(
          "executor workers must be 1 to " + MAX_WORKERS + ": " + workers);
    }
    if (queueCapacity < 0 || queueCapacity > MAX_QUEUE) {
      throw new IllegalArgumentException(
          "executor queue capacity must be 0 to " + MAX_QUEUE + ": " + queueCapacity);
    }
  }

  /** Limits of an executor that uses ONNX Runtime's own libraries. */
  public ExecutorConfig(int workers, int queueCapacity) {
    this(workers, queueCapacity, null, null, null);
  }

  /** An executor that keeps ONNX Runtime for all models on the CPU. */
  public ExecutorConfig(
      int workers,
      int queueCapacity,
      @Nullable Path onnxLibraries,
      @Nullable Path llamaServer,
      @Nullable Path gpuLibraries) {
    this(workers, queueCapacity, onnxLibraries, llamaServer, gpuLibraries, null);
  }

  public ExecutorConfig withRuntimeTrials(Path directory) {
    return new ExecutorConfig(
        workers, queueCapacity, onnxLibraries, llamaServer, gpuLibraries, directory);
  }

  /** Returns one worker per core and 64 queue slots per worker. */
  public static ExecutorConfig defaults() {
    int workers = Runtime.getRuntime().availableProcessors();
    return new ExecutorConfig(workers, QUEUE_PER_WORKER * workers);
  }

  /** Returns the maximum number of requests in flight. */
  public int limit() {
    return workers + queueCapacity;
  }
}
