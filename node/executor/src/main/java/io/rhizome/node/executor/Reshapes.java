// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Triton's {@code reshape}: clients see a tensor in its declared shape, and the model in another.
 * The parameters {@code reshape.input.NAME} and {@code reshape.output.NAME} hold the model's shape,
 * as in {@code -1,3,224,224}. The variable dimensions of both shapes correspond in their order.
 */
public final class Reshapes {
  private static final String PREFIX = "reshape.";

  private final Map<String, Change> inputs = new HashMap<>();
  private final Map<String, Change> outputs = new HashMap<>();

  private record Change(TensorSpec from, TensorSpec to) {
    Change {
      if (Collections.frequency(from.shape(), -1L) != Collections.frequency(to.shape(), -1L)
          || Tensors.elements(from.shape()) != Tensors.elements(to.shape())) {
        throw new IllegalArgumentException("%s cannot be reshaped to %s".formatted(from, to));
      }
    }

    /** A tensor of another shape stays as it is, and fails the check against the manifest. */
    Tensor apply(Tensor tensor) {
      if (!from.accepts(tensor.shape())) {
        return tensor;
      }
      List<Long> shape = new ArrayList<>(to.shape());
      for (int i = 0; i < from.shape().size(); i++) {
        if (from.shape().get(i) == -1) {
          shape.set(shape.indexOf(-1L), tensor.shape().get(i));
        }
      }
      return new Tensor(tensor.name(), tensor.datatype(), shape, tensor.data());
    }
  }

  /** Reads a manifest's parameters. Throws {@link IllegalArgumentException} for a wrong shape. */
  public Reshapes(Manifest manifest) {
    for (TensorSpec input : manifest.inputs()) {
      inModel(manifest, "input", input)
          .ifPresent(own -> inputs.put(input.name(), new Change(input, own)));
    }
    for (TensorSpec output : manifest.outputs()) {
      inModel(manifest, "output", output)
          .ifPresent(own -> outputs.put(output.name(), new Change(own, output)));
    }
  }

  public boolean isEmpty() {
    return inputs.isEmpty() && outputs.isEmpty();
  }

  /** Returns the name of a tensor's parameter; {@code side} is "input" or "output". */
  public static String parameter(String side, String tensor) {
    return PREFIX + side + "." + tensor;
  }

  private static Optional<TensorSpec> inModel(Manifest manifest, String side, TensorSpec declared) {
    return Optional.ofNullable(manifest.parameters().get(parameter(side, declared.name())))
        .map(shape -> TensorSpec.parse("x:%s[%s]".formatted(declared.datatype(), shape)).shape())
        .map(shape -> new TensorSpec(declared.name(), declared.datatype(), shape));
  }

  public List<Tensor> toModel(List<Tensor> given) {
    return apply(inputs, given);
  }

  public List<Tensor> fromModel(List<Tensor> answer) {
    return apply(outputs, answer);
  }

  private static List<Tensor> apply(Map<String, Change> changes, List<Tensor> tensors) {
    if (changes.isEmpty()) {
      return tensors;
    }
    List<Tensor> changed = new ArrayList<>();
    for (Tensor tensor : tensors) {
      Change change = changes.get(tensor.name());
      changed.add(change == null ? tensor : change.apply(tensor));
    }
    return changed;
  }
}
