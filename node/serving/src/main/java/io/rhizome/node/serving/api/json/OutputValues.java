// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import com.fasterxml.jackson.core.io.NumberOutput;
import com.google.protobuf.ByteString;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.TensorNumbers;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelInferResponse.InferOutputTensor;
import io.rhizome.store.Datatype;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/** The elements of one output, each as the text that it has in JSON, without quotes. */
public final class OutputValues {
  private final String name;
  private final Datatype datatype;

  /** Null for an output of texts. */
  private final @Nullable TensorNumbers numbers;

  private final List<String> texts = new ArrayList<>(0);

  private OutputValues(InferOutputTensor output, ByteString raw)
      throws IOException, MalformedException {
    JsonForm.check(output.getName(), output.getDatatype(), raw);
    name = output.getName();
    datatype = Datatype.valueOf(output.getDatatype());
    ByteBuffer data = raw.asReadOnlyByteBuffer().order(ByteOrder.LITTLE_ENDIAN);
    numbers = datatype == Datatype.BYTES ? null : new TensorNumbers(datatype, data);
    while (numbers == null && data.hasRemaining()) {
      texts.add(StandardCharsets.UTF_8.decode(ByteStrings.next(data)).toString());
    }
  }

  /**
   * Reads all outputs of a response.
   *
   * @throws MalformedException if an output has no JSON form
   * @throws IOException if the response is malformed
   */
  public static List<OutputValues> of(ModelInferResponse response)
      throws IOException, MalformedException {
    JsonForm.requireRawContents(response);
    List<OutputValues> outputs = new ArrayList<>(response.getOutputsCount());
    for (int i = 0; i < response.getOutputsCount(); i++) {
      outputs.add(new OutputValues(response.getOutputs(i), response.getRawOutputContents(i)));
    }
    return outputs;
  }

  public String name() {
    return name;
  }

  public int count() {
    return numbers == null ? texts.size() : numbers.count();
  }

  public String text(int index) {
    if (numbers == null) {
      return texts.get(index);
    }
    Number value = numbers.get(index);
    return switch (datatype) {
      case BOOL -> String.valueOf(value.intValue() != 0);
      case FP16, BF16, FP32 -> NumberOutput.toString(value.floatValue(), /* useFastWriter= */ true);
      case FP64 -> NumberOutput.toString(value.doubleValue(), /* useFastWriter= */ true);
      default -> value.toString();
    };
  }

  /** Returns the index of the largest element; empty unless all are finite numbers. */
  public OptionalInt indexOfLargest() {
    OptionalInt best = OptionalInt.empty();
    double largest = Double.NEGATIVE_INFINITY;
    for (int i = 0; numbers != null && i < numbers.count(); i++) {
      double value = numbers.get(i).doubleValue();
      if (!Double.isFinite(value)) {
        return OptionalInt.empty();
      }
      if (value > largest) {
        largest = value;
        best = OptionalInt.of(i);
      }
    }
    return best;
  }
}
