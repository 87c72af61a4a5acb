// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import ai.onnxruntime.OnnxJavaType;
import ai.onnxruntime.OnnxTensor;
import ai.onnxruntime.OnnxValue;
import ai.onnxruntime.OrtEnvironment;
import ai.onnxruntime.OrtException;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.Tensor;
import io.rhizome.store.Datatype;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts tensors between the protocol's raw form and ONNX Runtime's values. */
final class OnnxTensors {
  private OnnxTensors() {}

  /** The protocol's datatype; null if it has none or ONNX Runtime's Java API cannot read it. */
  static @Nullable Datatype datatype(OnnxJavaType type) {
    return switch (type) {
      case FLOAT -> Datatype.FP32;
      case DOUBLE -> Datatype.FP64;
      case INT8 -> Datatype.INT8;
      case INT16 -> Datatype.INT16;
      case INT32 -> Datatype.INT32;
      case INT64 -> Datatype.INT64;
      case UINT8 -> Datatype.UINT8;
      case BOOL -> Datatype.BOOL;
      case STRING -> Datatype.BYTES;
      case FLOAT16 -> Datatype.FP16;
      case BFLOAT16 -> Datatype.BF16;
      case UNKNOWN -> null;
    };
  }

  private static OnnxJavaType type(Datatype datatype) {
    for (OnnxJavaType type : OnnxJavaType.values()) {
      if (datatype(type) == datatype) {
        return type;
      }
    }
    throw new IllegalArgumentException("ONNX Runtime's Java API has no " + datatype);
  }

  /**
   * Creates a value for one call. The caller closes it.
   *
   * @param data the tensor's bytes in direct memory; must not change until the value is closed
   */
  static OnnxTensor create(OrtEnvironment environment, Tensor tensor, ByteBuffer data)
      throws OrtException, InferenceException {
    long[] shape = tensor.shape().stream().mapToLong(Long::longValue).toArray();
    return tensor.datatype() == Datatype.BYTES
        ? OnnxStrings.create(environment, tensor, shape)
        : OnnxTensor.createTensor(environment, data, shape, type(tensor.datatype()));
  }

  /** Copies a result into a named tensor. */
  static Tensor read(String name, OnnxValue value) throws OrtException, InferenceException {
    if (!(value instanceof OnnxTensor tensor)) {
      throw new InferenceException(
          Code.MODEL_FAILED, "output '" + name + "' is not a tensor but " + value.getType());
    }
    List<Long> shape = Arrays.stream(tensor.getInfo().getShape()).boxed().toList();
    Datatype datatype = datatype(tensor.getInfo().type);
    if (datatype == null) {
      throw new InferenceException(
          Code.MODEL_FAILED, "output '" + name + "' is of type " + tensor.getInfo().onnxType);
    }
    ByteBuffer data =
        datatype == Datatype.BYTES ? OnnxStrings.read(tensor) : tensor.getByteBuffer();
    return new Tensor(name, datatype, shape, data.order(ByteOrder.LITTLE_ENDIAN));
  }
}
