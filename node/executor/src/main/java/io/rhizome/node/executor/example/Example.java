// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.example;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.store.Datatype;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * A request and its right answer. As a file it is JSON, and each tensor has its raw contents in
 * Base64.
 *
 * @param outputs the outputs that are compared; empty if the model only has to answer
 * @param tolerance the difference that a score may have, such as 0.001
 */
public record Example(List<Tensor> inputs, List<Tensor> outputs, double tolerance) {
  /** The name of the example among a model's signed files. */
  public static final String FILE = "example.json";

  /** Bounds the signed file, which each node fetches and reads into its heap. */
  public static final int MAX_SIGNED_BYTES = 4 << 20;

  public static final double USUAL_TOLERANCE = 0.001;

  /** A later release may add fields. */
  private static final ObjectMapper JSON =
      new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

  public Example {
    inputs = List.copyOf(inputs);
    outputs = List.copyOf(outputs);
  }

  record Stored(List<StoredTensor> inputs, List<StoredTensor> outputs, double tolerance) {
    Stored {
      inputs = List.copyOf(inputs);
      outputs = List.copyOf(outputs);
    }
  }

  @SuppressWarnings("ArrayRecordComponent") // Only read and written, never compared.
  record StoredTensor(String name, Datatype datatype, List<Long> shape, byte[] raw) {
    StoredTensor {
      TensorSpec spec = new TensorSpec(name, datatype, Collections.nCopies(shape.size(), -1L));
      Tensor tensor = new Tensor(name, datatype, shape, ByteBuffer.wrap(raw));
      String mismatch = Tensors.outputMismatch(List.of(spec), List.of(tensor));
      if (mismatch != null) {
        throw new IllegalArgumentException(mismatch);
      }
    }

    static StoredTensor of(Tensor tensor) {
      byte[] raw = new byte[tensor.data().remaining()];
      tensor.data().duplicate().get(raw);
      return new StoredTensor(tensor.name(), tensor.datatype(), tensor.shape(), raw);
    }

    Tensor toTensor() {
      return new Tensor(name, datatype, shape, ByteBuffer.wrap(raw).order(ByteOrder.LITTLE_ENDIAN));
    }
  }

  /** Reads a file. Blocks. Throws {@link IllegalArgumentException} if it is malformed. */
  public static Example read(Path file) throws IOException {
    try {
      Stored stored = JSON.readValue(file.toFile(), Stored.class);
      if (stored == null) {
        throw new IllegalArgumentException(file.getFileName() + " is empty");
      }
      return new Example(
          stored.inputs().stream().map(StoredTensor::toTensor).toList(),
          stored.outputs().stream().map(StoredTensor::toTensor).toList(),
          stored.tolerance());
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException(
          file.getFileName() + " is malformed: " + e.getOriginalMessage(), e);
    }
  }

  public void write(Path file) throws IOException {
    JSON.writeValue(
        file.toFile(),
        new Stored(
            inputs.stream().map(StoredTensor::of).toList(),
            outputs.stream().map(StoredTensor::of).toList(),
            tolerance));
  }

  /**
   * Describes the first output in which an answer differs; empty if it is right.
   *
   * @param onGpu true to allow for a GPU, which multiplies FP32 with 10 bits of precision
   */
  public Optional<String> differenceOf(List<Tensor> answer, boolean onGpu) {
    OutputComparison comparison = new OutputComparison(tolerance, onGpu);
    for (Tensor expected : outputs) {
      Optional<Tensor> actual =
          answer.stream().filter(output -> output.name().equals(expected.name())).findFirst();
      Optional<String> difference =
          actual.isEmpty()
              ? Optional.of("is missing")
              : comparison.differenceOf(actual.get(), expected);
      if (difference.isPresent()) {
        return Optional.of("output '%s' %s".formatted(expected.name(), difference.get()));
      }
    }
    return Optional.empty();
  }
}
