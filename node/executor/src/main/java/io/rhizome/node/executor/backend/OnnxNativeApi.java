// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import ai.onnxruntime.OnnxTensor;
import ai.onnxruntime.OnnxTensorLike;
import ai.onnxruntime.OrtException;
import ai.onnxruntime.OrtLoggingLevel;
import ai.onnxruntime.OrtSession;
import com.sun.jna.Callback;
import com.sun.jna.Function;
import com.sun.jna.Memory;
import com.sun.jna.Native;
import com.sun.jna.Pointer;
import java.lang.reflect.Field;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The calls of ONNX Runtime's C API that its Java API lacks. Use it only after the runtime has
 * started. Both supported platforms have 64 bits, so a {@code long} stands for {@code size_t} and
 * for pointers.
 *
 * @param valueHandle the field with a tensor's {@code OrtValue} pointer
 * @param sessionHandle the field with a session's pointer
 */
record OnnxNativeApi(Pointer table, Field valueHandle, Field sessionHandle) {
  private static final Logger log = LoggerFactory.getLogger(OnnxNativeApi.class);

  // Positions in the function table OrtApi. Releases only ever append to it.
  private static final int GET_ERROR_MESSAGE = 2;
  private static final int CREATE_ENV = 3;
  private static final int GET_STRING_TENSOR_DATA_LENGTH = 53;
  private static final int GET_STRING_TENSOR_CONTENT = 54;
  private static final int RELEASE_STATUS = 93;
  private static final int GET_RESIZED_STRING_TENSOR_ELEMENT_BUFFER = 252;
  private static final int RUN_ASYNC = 260;

  /** Null if JNA cannot load, for example from a {@code noexec} temporary directory. */
  static final @Nullable OnnxNativeApi INSTANCE = find();

  /** Receives the end of an asynchronous run, and must release its status. */
  interface RunCallback extends Callback {
    void invoke(long userData, long outputs, long outputCount, long status);
  }

  private static @Nullable OnnxNativeApi find() {
    try {
      Field table = Class.forName("ai.onnxruntime.OnnxRuntime").getDeclaredField("ortApiHandle");
      Field value = OnnxTensorLike.class.getDeclaredField("nativeHandle");
      Field session = OrtSession.class.getDeclaredField("nativeHandle");
      session.setAccessible(true);
      table.setAccessible(true);
      value.setAccessible(true);
      return Native.POINTER_SIZE == Long.BYTES
          ? new OnnxNativeApi(new Pointer(table.getLong(null)), value, session)
          : null;
    } catch (ReflectiveOperationException | LinkageError e) {
      log.warn(
          "ONNX models compute each call on one core, refuse emoji and NUL in inputs, and garble them in outputs; set the Java property 'jna.tmpdir' to a directory that allows execution: {}",
          e.toString());
      return null;
    }
  }

  /**
   * Takes a reference to the runtime's one environment, and never releases it. The Java API
   * releases its own in a shutdown hook, while a stopping node may still load and run models.
   */
  void retainEnvironment() throws OrtException {
    call(CREATE_ENV, OrtLoggingLevel.ORT_LOGGING_LEVEL_ERROR.getValue(), "rhizome", new long[1]);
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

  /**
   * Starts a run without inputs and outputs, which fails at once. A thread of the session's pool
   * then invokes the callback, or the calling thread if the pool's queue is full.
   */
  void runNothingAsync(OrtSession session, RunCallback callback) throws OrtException {
    call(RUN_ASYNC, address(sessionHandle, session), 0L, 0L, 0L, 0L, 0L, 0L, 0L, callback, 0L);
  }

  void releaseStatus(long status) {
    function(RELEASE_STATUS).invokeVoid(new Object[] {status});
  }

  private long handle(OnnxTensor tensor) {
    return address(valueHandle, tensor);
  }

  private static long address(Field handle, Object owner) {
    try {
      return handle.getLong(owner);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException("the field was made accessible", e);
    }
  }

  /** Calls a function that returns a status, which is null on success. */
  private void call(int position, Object... arguments) throws OrtException {
    Pointer status = function(position).invokePointer(arguments);
    if (status != null) {
      String message = function(GET_ERROR_MESSAGE).invokeString(new Object[] {status}, false);
      releaseStatus(Pointer.nativeValue(status));
      throw new OrtException(message);
    }
  }

  private Function function(int position) {
    return Function.getFunction(table.getPointer((long) position * Long.BYTES));
  }
}
