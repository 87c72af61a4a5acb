// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import ai.onnxruntime.OnnxTensor;
import ai.onnxruntime.OnnxTensorLike;
import ai.onnxruntime.OrtEnvironment;
import ai.onnxruntime.OrtException;
import ai.onnxruntime.OrtUtil;
import com.sun.jna.Function;
import com.sun.jna.Memory;
import com.sun.jna.Native;
import com.sun.jna.Pointer;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.Tensor;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies text to and from ONNX Runtime byte for byte. Its Java API uses JNI's modified UTF-8, which
 * encodes NUL and characters above U+FFFF differently, so these go through its C API. Use this
 * class only after the runtime has started.
 */
final class OnnxStrings {
  private static final Logger log = LoggerFactory.getLogger(OnnxStrings.class);

  // Positions in the function table OrtApi. Releases only ever append to it.
  private static final int GET_ERROR_MESSAGE = 2;
  private static final int GET_STRING_TENSOR_DATA_LENGTH = 53;
  private static final int GET_STRING_TENSOR_CONTENT = 54;
  private static final int RELEASE_STATUS = 93;
  private static final int GET_RESIZED_STRING_TENSOR_ELEMENT_BUFFER = 252;

  /** The heap that an element's {@code String} takes besides its text. */
  private static final int STRING_BYTES = 64;

  /** The strings of one input may take an eighth of the heap. */
  static final long MAX_ELEMENTS = Runtime.getRuntime().maxMemory() / 8 / STRING_BYTES;

  /** Null if JNA cannot load, for example from a {@code noexec} temporary directory. */
  private static final @Nullable NativeApi API = NativeApi.find();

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

  private static NativeApi requireApi(String input, int index) throws InferenceException {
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

  /**
   * The runtime's C API. Both supported platforms have 64 bits, so a {@code long} stands for {@code
   * size_t} and for pointers.
   *
   * @param valueHandle the field with a tensor's {@code OrtValue} pointer
   */
  private record NativeApi(Pointer table, Field valueHandle) {
    static @Nullable NativeApi find() {
      try {
        Field table = Class.forName("ai.onnxruntime.OnnxRuntime").getDeclaredField("ortApiHandle");
        Field value = OnnxTensorLike.class.getDeclaredField("nativeHandle");
        table.setAccessible(true);
        value.setAccessible(true);
        return Native.POINTER_SIZE == Long.BYTES
            ? new NativeApi(new Pointer(table.getLong(null)), value)
            : null;
      } catch (ReflectiveOperationException | LinkageError e) {
        log.warn(
            "ONNX models refuse emoji and NUL in inputs, and garble them in outputs; set the Java property 'jna.tmpdir' to a directory that allows execution: {}",
            e.toString());
        return null;
      }
    }

    void overwrite(OnnxTensor tensor, long index, ByteBuffer element) throws OrtException {
      long length = element.remaining();
      long[] address = new long[1];
      call(GET_RESIZED_STRING_TENSOR_ELEMENT_BUFFER, handle(tensor), index, length, address);
      new Pointer(address[0]).getByteBuffer(0, length).put(element.duplicate());
    }

    long textBytes(OnnxTensor tensor) throws OrtException {
      long[] length = new long[1];
      call(GET_STRING_TENSOR_DATA_LENGTH, handle(tensor), length);
      return length[0];
    }

    ByteBuffer read(OnnxTensor tensor) throws OrtException {
      int count = Math.toIntExact(tensor.getInfo().getNumElements());
      long length = textBytes(tensor);
      ByteBuffer data =
          ByteBuffer.allocate(Math.toIntExact(length + (long) count * Integer.BYTES))
              .order(ByteOrder.LITTLE_ENDIAN);
      if (length == 0) {
        return data;
      }
      long[] starts = new long[count];
      try (Memory content = new Memory(length)) {
        call(GET_STRING_TENSOR_CONTENT, handle(tensor), content, length, starts, (long) count);
        ByteBuffer all = content.getByteBuffer(0, length);
        for (int i = 0; i < count; i++) {
          int bytes = (int) ((i + 1 < count ? starts[i + 1] : length) - starts[i]);
          data.putInt(bytes).put(all.slice((int) starts[i], bytes));
        }
      }
      return data.flip();
    }

    private long handle(OnnxTensor tensor) {
      try {
        return valueHandle.getLong(tensor);
      } catch (IllegalAccessException e) {
        throw new IllegalStateException("the field was made accessible", e);
      }
    }

    /** Calls a function that returns a status, which is null on success. */
    private void call(int position, Object... arguments) throws OrtException {
      Pointer status = function(position).invokePointer(arguments);
      if (status != null) {
        String message = function(GET_ERROR_MESSAGE).invokeString(new Object[] {status}, false);
        function(RELEASE_STATUS).invokeVoid(new Object[] {status});
        throw new OrtException(message);
      }
    }

    private Function function(int position) {
      return Function.getFunction(table.getPointer((long) position * Long.BYTES));
    }
  }
}
