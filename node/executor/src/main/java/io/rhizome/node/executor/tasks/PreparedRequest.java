// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import java.util.List;

/** A preprocessed request. Close it after the model has run. Not thread-safe. */
public interface PreparedRequest extends AutoCloseable {
  /** Converts the model's outputs to the task's outputs. */
  interface Answer {
    List<Tensor> of(List<Tensor> outputs) throws InferenceException;
  }

  /** Returns a request that holds no resources. */
  static PreparedRequest of(List<Tensor> tensors, Answer answer) {
    return new PreparedRequest() {
      @Override
      public List<Tensor> tensors() {
        return tensors;
      }

      @Override
      public List<Tensor> answer(List<Tensor> outputs) throws InferenceException {
        return answer.of(outputs);
      }
    };
  }

  /** The model's inputs, in the manifest's order. */
  List<Tensor> tensors();

  /**
   * Converts the model's outputs to the task's outputs.
   *
   * @param outputs the model's outputs, checked against the manifest and in its order
   */
  List<Tensor> answer(List<Tensor> outputs) throws InferenceException;

  /** Releases the tensors' memory. */
  @Override
  default void close() {}
}
