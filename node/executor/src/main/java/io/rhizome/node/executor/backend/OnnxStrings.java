// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import ai.onnxruntime.OnnxTensor;
import ai.onnxruntime.OrtEnvironment;
import ai.onnxruntime.OrtException;
import ai.onnxruntime.OrtUtil;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.Tensor;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Copies text to and from ONNX Runtime byte for byte. Its Java API uses JNI's modified UTF-8, which
 * encodes NUL and characters above U+FFFF differently, so these go through its C API. Use this
 * class only after the runtime has started.
 */
final class OnnxStrings {

  /** The heap that an element's {@code String} takes besides its text. */
  private static final int STRING_BYTES = 64;

  /** The strings of one input may take an eighth of the heap. */
  static final long MAX_ELEMENTS = Runtime.getRuntime().maxMemory() / 8 / STRING_BYTES;

  private static final @Nullable OnnxNativeApi API = OnnxNativeApi.INSTANCE;

  private OnnxStrings() {}

  /** Creates a value for one call. The caller closes it. */
  static OnnxTensor create(OrtEnvironment environment, Tensor tensor, long[] shape)
      throws OrtException, InferenceException {
    long count = Arrays.stream(shape).reduce(1, (a, b) -> a * b);
    if (count > MAX_ELEMENTS) {
      throw new InferenceException(
          Code.INVALID_ARGUMENT,
          "input '%s' has %d elements, at most %d are allowed: send fewer at once, or raise RHIZOME_HEAP"
              .formatted(tensor.name(), count, MAX_ELEMENTS));
    }
    ByteBuffer data = tensor.data().slice().order(ByteOrder.LITTLE_ENDIAN);
    String[] strings = new String[(int) count];
    for (int i = 0; i < strings.length; i++) {
      strings[i] = decode(tensor.name(), i, ByteStrings.next(data));
    }
    OnnxTensor value = OnnxTensor.createTensor(environment, strings, shape);
    try {
      data.rewind();
      for (int i = 0; i < strings.length; i++) {
        ByteBuffer element = ByteStrings.next(data);
        if (!survivesJni(strings[i])) {
          requireApi(tensor.name(), i).overwrite(value, i, element);
        }
      }
      return value;
    } catch (OrtException | InferenceException | RuntimeException e) {
      value.close();
      throw e;
    }
  }

  private static String decode(String input, int index, ByteBuffer element)
      throws InferenceException {
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(element.duplicate()).toString();
    } catch (CharacterCodingException e) {
      throw new InferenceException(
          Code.INVALID_ARGUMENT,
          "input '%s': element %d is not UTF-8 text, which ONNX models take"
              .formatted(input, index),
          e);
    }
  }

  private static boolean survivesJni(String text) {
    return text.chars().noneMatch(c -> c == 0 || Character.isSurrogate((char) c));
  }

  private static OnnxNativeApi requireApi(String input, int index) throws InferenceException {
    if (API == null) {
      throw new InferenceException(
          Code.MODEL_FAILED,
          "input '%s': element %d has NUL or a character above U+FFFF, which this node cannot pass on; see its log"
              .formatted(input, index));
    }
    return API;
  }

  /** Returns the heap that {@link #read} takes. Without the C API, the text is not counted. */
  static long heapBytes(OnnxTensor tensor) throws OrtException {
    long count = tensor.getInfo().getNumElements();
    return API == null
        ? count * STRING_BYTES
        : count * (Integer.BYTES + Long.BYTES) + API.textBytes(tensor);
  }

  /** Returns a result's elements in the protocol's raw form. */
  static ByteBuffer read(OnnxTensor tensor) throws OrtException {
    if (API != null) {
      return API.read(tensor);
    }
    Object value = tensor.getValue();
    List<String> strings =
        value instanceof String only
            ? List.of(only)
            : List.of(OrtUtil.flattenString((Object[]) value));
    return ByteStrings.ofTexts("", List.of(), strings).data();
  }
}
