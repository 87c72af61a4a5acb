// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import ai.onnxruntime.OnnxJavaType;
import ai.onnxruntime.OnnxTensor;
import ai.onnxruntime.OnnxValue;
import ai.onnxruntime.OrtEnvironment;
import ai.onnxruntime.OrtException;
import ai.onnxruntime.OrtUtil;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.store.Datatype;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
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
        ? OnnxTensor.createTensor(environment, strings(tensor.name(), data), shape)
        : OnnxTensor.createTensor(environment, data, shape, type(tensor.datatype()));
  }

  private static String[] strings(String name, ByteBuffer data) throws InferenceException {
    String[] strings = new String[count(data)];
    ByteBuffer rest = data.duplicate().order(ByteOrder.LITTLE_ENDIAN);
    for (int i = 0; i < strings.length; i++) {
      int length = rest.getInt();
      ByteBuffer element = rest.slice(rest.position(), length);
      rest.position(rest.position() + length);
      try {
        strings[i] = StandardCharsets.UTF_8.newDecoder().decode(element).toString();
      } catch (CharacterCodingException e) {
        throw new InferenceException(
            Code.INVALID_ARGUMENT,
            "input '%s': element %d is not UTF-8 text, which ONNX models take".formatted(name, i),
            e);
      }
    }
    return strings;
  }

  private static int count(ByteBuffer data) {
    ByteBuffer rest = data.duplicate().order(ByteOrder.LITTLE_ENDIAN);
    int count = 0;
    while (rest.hasRemaining()) {
      int length = rest.getInt();
      rest.position(rest.position() + length);
      count++;
    }
    return count;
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
    ByteBuffer data = datatype == Datatype.BYTES ? bytes(tensor) : tensor.getByteBuffer();
    return new Tensor(name, datatype, shape, data.order(ByteOrder.LITTLE_ENDIAN));
  }

  private static ByteBuffer bytes(OnnxTensor tensor) throws OrtException {
    Object value = tensor.getValue();
    String[] strings =
        value instanceof String only
            ? new String[] {only}
            : OrtUtil.flattenString((Object[]) value);
    byte[][] encoded = new byte[strings.length][];
    int size = 0;
    for (int i = 0; i < strings.length; i++) {
      encoded[i] = strings[i].getBytes(StandardCharsets.UTF_8);
      size = Math.addExact(size, Integer.BYTES + encoded[i].length);
    }
    ByteBuffer data = ByteBuffer.allocate(size).order(ByteOrder.LITTLE_ENDIAN);
    for (byte[] element : encoded) {
      data.putInt(element.length).put(element);
    }
    return data.flip();
  }
}
