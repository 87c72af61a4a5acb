// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.executor.devices.GpuRoom;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Runs models on any backend: in this process, a child process or a separate server.
 *
 * <p>Thread-safe. Only {@link #close} blocks for long. The callbacks of a request are serialized
 * and must not block. They normally run on the executor's threads. If a request ends immediately
 * (rejected, cancelled while queued, or run inline), they run on the calling thread before the call
 * returns.
 *
 * <p>The caller must verify file digests and the signer before {@link #load}.
 */
public interface Executor extends AutoCloseable {
  /**
   * Loads and warms up a model. Completes when requests would run at full speed, or immediately if
   * the model is already loaded. Fails with {@link InferenceException} {@code UNLOADABLE}, {@code
   * LOCAL_FAULT}, {@code OUT_OF_MEMORY} or {@code CLOSED}.
   *
   * @param id the manifest's digest
   * @param directory the directory of the model's files, named as in the manifest
   * @param device the device that {@link #place} chose
   */
  CompletionStage<Void> load(Digest id, Manifest manifest, Path directory, Device device);

  /**
   * Decides where a model runs. May block for a moment. Fails with {@code LOCAL_FAULT} if the
   * chosen device cannot run it.
   */
  default DeviceChoice.Placement place(
      Digest id, Manifest manifest, DeviceChoice choice, GpuRoom room) throws InferenceException {
    return DeviceChoice.Placement.on(Device.CPU);
  }

  /** Fails with {@code LOCAL_FAULT} if this machine lacks an engine. May block. */
  default void requireEngine(String name) throws InferenceException {}

  /** Returns this machine's GPUs by index. The figures may be a few seconds old. */
  default List<Gpu> gpus() {
    return List.of();
  }

  /** The device that a loaded model runs on; the CPU if it is not loaded. */
  default Device device(Digest id) {
    return Device.CPU;
  }

  /**
   * Returns the bytes that a model needs on a device, measured at its last load or else estimated.
   * Returns 0 if models use no local memory.
   */
  default long neededMemory(Digest id, Manifest manifest, Device device) {
    return 0;
  }

  /** Returns the bytes available for more models, excluding the reserve for running requests. */
  default long freeMemory(Device device) {
    return Long.MAX_VALUE;
  }

  /** Returns the bytes that must be freed so that a load is not refused; 0 or less if none. */
  default long lackingMemory(Manifest manifest, Device device) {
    return 0;
  }

  /**
   * Stops accepting requests for a model, waits for those in flight, and frees its memory.
   * Completes immediately if the model is not loaded.
   */
  CompletionStage<Void> unload(Digest id);

  /**
   * Runs one request: {@link Responses#onStarted} if it gets to run, zero or more {@link
   * Responses#onResponse} and then exactly one of {@code onCompleted} and {@code onFailed}.
   *
   * @return a cancellation handle; queued work is dropped at once, running work at its next ONNX
   *     operator or its next part
   */
  Cancellable infer(Inference request, Responses responses);

  /** Returns the server of a loaded GGUF model. Fails with {@code NOT_LOADED} for other models. */
  default ModelServer server(Digest id) throws InferenceException {
    throw new InferenceException(
        InferenceException.Code.NOT_LOADED, "model " + id.shortName() + " has no server here");
  }

  /** Returns whether a model is batched, and why; empty if it is not loaded. */
  default Optional<Batching> batching(Digest id) {
    return Optional.empty();
  }

  /** Returns the runtime that computes an ONNX model now; empty for others, or if not loaded. */
  default Optional<ModelRuntime> runtime(Digest id) {
    return Optional.empty();
  }

  /**
   * Returns the request's batching constraints, or empty if it must run alone. Does not validate
   * the request.
   */
  default Optional<Batch> batch(Inference request) {
    return Optional.empty();
  }

  /** Estimates the number of parts in which a request runs, at least 1. Does not validate it. */
  default long parts(Inference request) {
    return 1;
  }

  /** Returns whether a loaded model has shown that no row's answer depends on another row. */
  default boolean hasIndependentRows(Digest model) {
    return false;
  }

  /**
   * Runs requests of one {@link Batch#kind} in one call of their model. Each is answered, fails and
   * is cancelled on its own, as by {@link #infer}.
   *
   * @return their handles, in the same order
   */
  default List<Cancellable> inferTogether(List<Call> calls) {
    return calls.stream().map(call -> infer(call.request(), call.responses())).toList();
  }

  /** A request and its response listener. */
  record Call(Inference request, Responses responses) {}

  /**
   * The constraints for batching a request with others.
   *
   * @param kind equal for compatible requests: same model, same outputs, and same shapes except for
   *     the first dimension
   * @param rows the request's first dimension
   * @param mostRows the largest worthwhile batch size for the model on this machine
   */
  record Batch(Object kind, int rows, int mostRows) {}

  /**
   * Fails queued requests with {@code CLOSED}, waits for running ones, and frees all models.
   * Blocks.
   */
  @Override
  void close();

  /**
   * An inference request.
   *
   * @param model the manifest digest of a loaded model
   * @param inputs the input tensors, in any order
   * @param outputs the names of the requested outputs; empty for all
   * @param deadlineNanos the deadline, on the {@link System#nanoTime()} scale
   * @param classes the number of top classes that replace an output, by its name
   * @param requester decides the turn of the request's parts
   * @param textTokens the most tokens that a ranker reads of each text; 0 for as many as fit
   * @param prompt the prompt that an embedder puts before each text
   */
  record Inference(
      Digest model,
      List<Tensor> inputs,
      List<String> outputs,
      long deadlineNanos,
      Map<String, Integer> classes,
      Requester requester,
      int textTokens,
      Prompts.Choice prompt) {

    /** A request that competes with no others. */
    public Inference(
        Digest model,
        List<Tensor> inputs,
        List<String> outputs,
        long deadlineNanos,
        Map<String, Integer> classes) {
      this(
          model,
          inputs,
          outputs,
          deadlineNanos,
          classes,
          Requester.LOCAL,
          0,
          Prompts.Choice.DEFAULT);
    }

    /** A request for the outputs as they are. */
    public Inference(Digest model, List<Tensor> inputs, List<String> outputs, long deadlineNanos) {
      this(model, inputs, outputs, deadlineNanos, Map.of());
    }

    public Inference {
      classes = Map.copyOf(classes);
      inputs = List.copyOf(inputs);
      outputs = List.copyOf(outputs);
    }
  }

  /**
   * The division of the time from a request's start to its response. If parts ran side by side,
   * preparation and model share the elapsed time in proportion to their work.
   *
   * @param waitNanos the time in which none of its parts ran, because they gave way to other work
   * @param preparationNanos the time for decoding, tokenizing and converting outputs
   * @param modelNanos the time in the model's runtime
   * @param workerNanos the sum of the times for which it occupied a worker
   */
  record Times(long waitNanos, long preparationNanos, long modelNanos, long workerNanos) {}

  /** Receives the responses and outcome of a request. */
  interface Responses {
    /** Called when a worker starts the request. */
    default void onStarted() {}

    /**
     * Called before the response if the texts or lists of detections in these rows were cut.
     *
     * @param tokenLimit the most tokens that the model reads of a text; 0 for images
     */
    default void onTruncated(List<Integer> rows, int tokenLimit) {}

    /** Called before the response by an executor that measures these times. */
    default void onTimed(Times times) {}

    /** Delivers the requested outputs, in manifest order. */
    void onResponse(List<Tensor> outputs);

    /** Called last if the request succeeded. */
    void onCompleted();

    /** Called last if the request failed. */
    void onFailed(InferenceException failure);
  }

  /** A running or queued request. */
  @FunctionalInterface
  interface Cancellable {
    /**
     * Cancels the request, which gets {@code onFailed(CANCELLED)} unless it already ended.
     * Idempotent.
     */
    void cancel();
  }
}
