// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferRequest.InferInputTensor;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.protocol.inference.ModelMetadataResponse.TensorMetadata;
import io.rhizome.node.serving.api.json.InferBody;
import io.rhizome.node.serving.api.json.OutputForms;
import io.rhizome.store.Datatype;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * A body without JSON, which is the model's only input: the raw binary request of Triton's binary
 * tensor data extension. The model's metadata tell the datatype and the shape, of which one
 * dimension may vary. For byte strings the body is one element, without its length.
 */
final class RawBody {
  private RawBody() {}

  /**
   * Builds the request for a model.
   *
   * @param binaryAnswer whether to return binary outputs, as Triton does for a raw request
   */
  static InferBody read(ModelMetadataResponse model, ByteBuffer body, boolean binaryAnswer)
      throws MalformedException {
    if (model.getInputsCount() != 1) {
      throw new MalformedException(
          "a body without JSON is one input, but model '%s' takes %s; send JSON"
              .formatted(model.getName(), describe(model)));
    }
    TensorMetadata input = model.getInputs(0);
    Datatype datatype = Datatype.valueOf(input.getDatatype());
    ByteString tensor = UnsafeByteOperations.unsafeWrap(body);
    List<Long> shape = List.of(1L);
    if (datatype == Datatype.BYTES) {
      ByteBuffer length =
          ByteBuffer.allocate(Integer.BYTES)
              .order(ByteOrder.LITTLE_ENDIAN)
              .putInt(body.remaining());
      tensor = ByteString.copyFrom(length.flip()).concat(tensor);
    } else {
      shape = shape(model, input, body.remaining(), datatype.elementBytes());
    }
    ModelInferRequest.Builder request =
        ModelInferRequest.newBuilder()
            .addInputs(
                InferInputTensor.newBuilder()
                    .setName(input.getName())
                    .setDatatype(datatype.name())
                    .addAllShape(shape))
            .addRawInputContents(tensor);
    return new InferBody(request, new OutputForms(binaryAnswer, new TreeMap<>()), 0);
  }

  /** The shape with which a body of that length fills the input. */
  private static List<Long> shape(
      ModelMetadataResponse model, TensorMetadata input, int bodyBytes, int elementBytes)
      throws MalformedException {
    List<Long> shape = new ArrayList<>(input.getShapeList());
    int varies = shape.indexOf(-1L);
    long fixedBytes = elementBytes;
    for (long dimension : shape) {
      fixedBytes *= dimension == -1 ? 1 : dimension;
    }
    boolean fits =
        varies < 0
            ? fixedBytes == bodyBytes
            : varies == shape.lastIndexOf(-1L) && fixedBytes > 0 && bodyBytes % fixedBytes == 0;
    if (!fits) {
      throw new MalformedException(
          "a body of %d bytes without JSON does not tell the shape of %s; send JSON"
              .formatted(bodyBytes, describe(model)));
    }
    if (varies >= 0) {
      shape.set(varies, bodyBytes / fixedBytes);
    }
    return shape;
  }

  /** The inputs of a model, for messages. */
  static List<String> describe(ModelMetadataResponse model) {
    return model.getInputsList().stream()
        .map(input -> input.getName() + ":" + input.getDatatype() + input.getShapeList())
        .toList();
  }
}
