// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import com.google.protobuf.ByteString;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;

/** Models with random weights. */
final class RandomModels {

  /** The number of values in a row that {@link #writeDense} takes and gives. */
  static final int DENSE_WIDTH = 1024;

  private RandomModels() {}

  /** Dense layers of 4 MiB each. */
  static void writeDense(Path file, int layers) throws IOException {
    OnnxWriter model = new OnnxWriter(DENSE_WIDTH);
    String last = OnnxWriter.INPUT;
    for (int i = 0; i < layers; i++) {
      last = relu(model, dense(model, last, DENSE_WIDTH, DENSE_WIDTH));
    }
    model.write(file, last, DENSE_WIDTH);
  }

  /** A request for a model of this class, with one row of that shape. */
  static ModelInferRequest request(String model, ByteBuffer row, long... shape) {
    return ModelInferRequest.newBuilder()
        .setModelName(model)
        .addInputs(
            ModelInferRequest.InferInputTensor.newBuilder()
                .setName(OnnxWriter.INPUT)
                .setDatatype("FP32")
                .addShape(1)
                .addAllShape(Arrays.stream(shape).boxed().toList()))
        .addRawInputContents(ByteString.copyFrom(row))
        .build();
  }

  private static String dense(OnnxWriter model, String input, int from, int to) {
    double scale = Math.sqrt(2.0 / from);
    String[] inputs = {input, model.weights(scale, from, to), model.weights(scale, to)};
    return model.layer("Gemm", inputs);
  }

  private static String relu(OnnxWriter model, String input) {
    return model.layer("Relu", new String[] {input});
  }
}
