// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import java.util.List;

/**
 * A model's task and its client-facing interface. The executing node converts between these inputs
 * and outputs and the model's tensors.
 *
 * @param name the Hugging Face task name, such as {@code text-classification}
 * @param inputs BYTES tensors, each element a text, image or recording
 * @param outputs the outputs returned for these inputs
 */
public record TaskSpec(String name, List<TensorSpec> inputs, List<TensorSpec> outputs) {
  public TaskSpec {
    Manifest.requireName("task", name);
    inputs = List.copyOf(inputs);
    outputs = List.copyOf(outputs);
    if (inputs.isEmpty() || outputs.isEmpty()) {
      throw new IllegalArgumentException(
          "task '" + name + "' needs at least one input and one output");
    }
    for (TensorSpec input : inputs) {
      if (input.datatype() != Datatype.BYTES) {
        throw new IllegalArgumentException(
            "task '" + name + "' takes BYTES only, its input is " + input);
      }
    }
    Manifest.requireDistinct("task input", inputs.stream().map(TensorSpec::name).toList());
    Manifest.requireDistinct("task output", outputs.stream().map(TensorSpec::name).toList());
  }
}
