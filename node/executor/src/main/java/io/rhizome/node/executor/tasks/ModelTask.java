// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Prompts;
import io.rhizome.node.executor.TaskOptions;
import io.rhizome.node.executor.Tensor;
import java.util.List;
import java.util.OptionalLong;

/**
 * Converts encoded inputs to a model's tensors, and its outputs to a response. Keeps no state
 * between requests. Thread-safe until closed.
 */
public interface ModelTask extends AutoCloseable {
  /**
   * Answers one request. Blocks.
   *
   * @param inputs the task's inputs, checked against the manifest and in its order
   * @throws InferenceException {@code INVALID_ARGUMENT} names the input and element that is wrong
   */
  List<Tensor> run(List<Tensor> inputs, ModelCalls model) throws InferenceException;

  /** Does the same for a request with options. A task ignores those that do not concern it. */
  default List<Tensor> run(List<Tensor> inputs, TaskOptions options, ModelCalls model)
      throws InferenceException {
    return run(inputs, model);
  }

  /**
   * Returns the cost of a row, which bounds the memory and time of one model call.
   *
   * @param tensors the model's own inputs, in the manifest's order
   */
  RowCost rowCost(List<Tensor> tensors);

  /** Returns the prompts among which a request may choose. */
  default Prompts prompts() {
    return Prompts.NONE;
  }

  /** Returns minimal valid inputs for the warm-up. */
  List<Tensor> example();

  /** Returns inputs that test whether padding changes an answer; none if the task never pads. */
  default List<PaddingSample> paddingSamples() {
    return List.of();
  }

  /**
   * Returns a request's cost class, or empty if it must run alone. Requests of one class cost no
   * more batched than separately.
   *
   * @param rowBytes the mean size of a row of the encoded inputs
   */
  default OptionalLong costClass(long rowBytes) {
    return OptionalLong.empty();
  }

  /** Frees native memory. No request may run during or after this call. */
  @Override
  default void close() {}
}
