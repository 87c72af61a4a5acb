// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client;

import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.store.Datatype;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Reads the outputs of a node's response, which carries them as raw little-endian bytes. */
public final class Responses {
  private Responses() {}

  /** Returns the values of an FP32 output in row-major order. */
  public static float[] floats(ModelInferResponse response, String output) {
    FloatBuffer raw = raw(response, output, Datatype.FP32).asFloatBuffer();
    float[] values = new float[raw.remaining()];
    raw.get(values);
    return values;
  }

  /** Returns the elements of a BYTES output, such as labels, as UTF-8 texts. */
  public static List<String> texts(ModelInferResponse response, String output) {
    ByteBuffer raw = raw(response, output, Datatype.BYTES);
    List<String> texts = new ArrayList<>();
    while (raw.hasRemaining()) {
      int length = raw.getInt();
      texts.add(StandardCharsets.UTF_8.decode(raw.slice(raw.position(), length)).toString());
      raw.position(raw.position() + length);
    }
    return texts;
  }

  private static ByteBuffer raw(ModelInferResponse response, String output, Datatype wanted) {
    List<String> names =
        response.getOutputsList().stream()
            .map(ModelInferResponse.InferOutputTensor::getName)
            .toList();
    int index = names.indexOf(output);
    if (index < 0) {
      throw new IllegalArgumentException(
          "the response has no output '%s', only %s".formatted(output, names));
    }
    String datatype = response.getOutputs(index).getDatatype();
    if (!datatype.equals(wanted.name())) {
      throw new IllegalArgumentException(
          "output '%s' is %s, not %s".formatted(output, datatype, wanted));
    }
    if (index >= response.getRawOutputContentsCount()) {
      throw new IllegalArgumentException(
          "output '%s' has no raw contents: read getOutputs(%d).getContents()"
              .formatted(output, index));
    }
    return response
        .getRawOutputContents(index)
        .asReadOnlyByteBuffer()
        .order(ByteOrder.LITTLE_ENDIAN);
  }
}
