// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.hotpath;

import com.google.protobuf.ByteString;
import io.rhizome.it.InferResponses;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/** Requests for the echo model, which returns its input x FP32[n] as y FP32[n]. */
public final class Echo {
  public static final String MODEL = "echo";

  private Echo() {}

  /** Creates a request with {@code bytes} of raw tensor content, a multiple of 4. */
  static ModelInferRequest request(int bytes) {
    int count = bytes / Float.BYTES;
    ByteBuffer raw = ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
    for (int i = 0; i < count; i++) {
      raw.putFloat(i);
    }
    return ModelInferRequest.newBuilder()
        .setModelName(MODEL)
        .addInputs(
            ModelInferRequest.InferInputTensor.newBuilder()
                .setName("x")
                .setDatatype("FP32")
                .addShape(count))
        .addRawInputContents(ByteString.copyFrom(raw.flip()))
        .build();
  }

  /** Throws {@link IllegalStateException} unless the response contains the request's values. */
  static void verify(ModelInferRequest request, ModelInferResponse answer) {
    float[] got = InferResponses.floats(answer);
    long sent = request.getInputs(0).getShape(0);
    boolean same = got.length == sent;
    for (int i = 0; same && i < got.length; i++) {
      same = got[i] == i;
    }
    if (!same) {
      throw new IllegalStateException(
          "not an echo: sent "
              + sent
              + " values, got "
              + got.length
              + " from "
              + Arrays.toString(Arrays.copyOf(got, Math.min(4, got.length))));
    }
  }
}
