// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import java.util.List;

/** Runs a model on behalf of one request. */
@FunctionalInterface
public interface ModelCalls {
  /**
   * Runs the model, in parts if its rows are independent and more than {@link ModelTask#rowCost}
   * allows. Blocks. Fails early if the request is cancelled or its deadline passes.
   *
   * @param inputs the model's inputs, in the manifest's order
   * @return the model's outputs, checked against the manifest and in its order
   */
  List<Tensor> run(List<Tensor> inputs) throws InferenceException;

  /** Returns whether rows get the same answers in one call as alone. */
  default boolean hasIndependentRows() {
    return true;
  }

  /**
   * Returns true if padding was shown to change no answer, so that unequal texts may share a call.
   */
  default boolean ignoresPadding() {
    return false;
  }

  /** Fails if the request is cancelled or its deadline has passed. Call it between slow steps. */
  default void requireWanted() throws InferenceException {}
}
