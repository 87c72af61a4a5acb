// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.Batching;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.Reshapes;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.TaskOptions;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.executor.backend.LoadedModel;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A reference-counted loaded model. Holds one reference until retired, plus one per request in
 * flight. A count of 0 is final.
 */
final class ResidentModel {
  private final Manifest manifest;
  private final DeclaredSteps steps;
  private final LoadedModel model;
  private final boolean inline;
  private final Device device;
  private final WorkingMemory memory;
  private volatile Batching batching = Batching.off("the node passes each request on as it is");
  private volatile boolean ignoresPadding;
  private final AtomicInteger references = new AtomicInteger(1);
  private final CompletableFuture<Void> idle = new CompletableFuture<>();

  ResidentModel(
      Manifest manifest,
      DeclaredSteps steps,
      LoadedModel model,
      boolean inline,
      Device device,
      WorkingMemory memory) {
    this.memory = memory;
    this.manifest = manifest;
    this.steps = steps;
    this.model = model;
    this.inline = inline;
    this.device = device;
  }

  /** Returns a view for trials, in which another model computes. It must not be closed. */
  ResidentModel withModel(LoadedModel other) {
    ResidentModel view = new ResidentModel(manifest, steps, other, inline, device, memory);
    view.batching = batching;
    view.ignoresPadding = ignoresPadding;
    return view;
  }

  Manifest manifest() {
    return manifest;
  }

  DeclaredSteps steps() {
    return steps;
  }

  LoadedModel model() {
    return model;
  }

  boolean inline() {
    return inline;
  }

  Device device() {
    return device;
  }

  Batching batching() {
    return batching;
  }

  void setBatching(Batching batching) {
    this.batching = batching;
  }

  /** Returns whether the model has passed its {@link PaddingTrial}. */
  boolean ignoresPadding() {
    return ignoresPadding;
  }

  void setIgnoresPadding(boolean ignoresPadding) {
    this.ignoresPadding = ignoresPadding;
  }

  /** Acquires a reference. Returns false if the model is retired and idle. */
  boolean acquire() {
    int count = references.get();
    while (count > 0) {
      if (references.compareAndSet(count, count + 1)) {
        return true;
      }
      count = references.get();
    }
    return false;
  }

  /** Releases a reference. */
  void release() {
    if (references.decrementAndGet() == 0) {
      idle.complete(null);
    }
  }

  /** Releases the initial reference; call only once. Completes when all requests have ended. */
  CompletableFuture<Void> retire() {
    release();
    return idle;
  }

  /**
   * Runs a validated request with the declared steps, and validates the model's outputs.
   *
   * @param wanted the names of the requested outputs; empty for all
   */
  List<Tensor> run(List<Tensor> inputs, List<String> wanted, StopSignal stop)
      throws InferenceException {
    return steps.run(inputs, new TaskOptions(wanted, 0), calls(stop));
  }

  /** Returns what a trial asks for: all outputs, or for a model with a task its default ones. */
  List<String> outputsOfTrial() {
    return manifest().task() == null
        ? manifest().outputs().stream().map(TensorSpec::name).toList()
        : List.of();
  }

  /** Returns the model calls of a trial, whose times nobody reads. */
  RequestCalls calls(StopSignal stop) {
    return calls(stop, new RunClock(() -> 0));
  }

  /** Returns the model calls of one request. */
  RequestCalls calls(StopSignal stop, RunClock clock) {
    return new RequestCalls(this, memory, stop, clock);
  }

  /** Calls the model once with its own tensors, and validates its outputs. */
  List<Tensor> call(List<Tensor> inputs, StopSignal stop) throws InferenceException {
    return call(inputs, stop, false);
  }

  /** Does the same; {@code raw} is true if the tensors come from a client. */
  List<Tensor> call(List<Tensor> inputs, StopSignal stop, boolean raw) throws InferenceException {
    stop.check();
    Reshapes reshapes = steps.reshapes();
    List<Tensor> all = steps.optionalInputs().complete(reshapes.toModel(inputs));
    List<Tensor> outputs = reshapes.fromModel(raw ? model.runRaw(all, stop) : model.run(all, stop));
    String mismatch = Tensors.outputMismatch(manifest.outputs(), outputs);
    if (mismatch != null) {
      throw new InferenceException(
          Code.MODEL_FAILED, "the model does not match its manifest: " + mismatch);
    }
    return outputs;
  }

  /** Frees the model. No request may run during or after this call. */
  void close() {
    model.close();
    steps.close();
  }
}
