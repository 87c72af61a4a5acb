// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.openvino;

import com.sun.jna.FunctionMapper;
import com.sun.jna.Library;
import com.sun.jna.Native;
import com.sun.jna.NativeLibrary;
import com.sun.jna.Pointer;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.NativeExit;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * OpenVINO's C API for Linux on x86-64. The method {@code tensorFree} is the function {@code
 * ov_tensor_free}. A {@code long} stands for a pointer or a {@code size_t}, a {@code long[]} for a
 * pointer to a result, and an {@code int} result for a status.
 *
 * <p>JNA's direct mapping makes a call cost well under a microsecond. Thread-safe.
 */
final class OpenVinoApi {
  /** Without RTLD_GLOBAL, so that no other runtime binds to OpenVINO's symbols. */
  private static final int RTLD_LAZY = 1;

  private static final int MAX_MESSAGE_CHARS = 300;

  /** JNA would unload a library that nothing refers to. */
  @SuppressWarnings("UnusedVariable")
  private static @Nullable NativeLibrary library;

  private static long core;

  private OpenVinoApi() {}

  /** Returns the process's {@code ov_core_t}, which is never freed. The first call loads it. */
  static synchronized long core(Path directory) throws InferenceException {
    if (core == 0) {
      NativeExit.watch();
      try {
        FunctionMapper names =
            (_, method) ->
                "ov_" + method.getName().replaceAll("[A-Z]", "_$0").toLowerCase(Locale.ROOT);
        library =
            NativeLibrary.getInstance(
                find(directory).toString(),
                Map.of(
                    Library.OPTION_OPEN_FLAGS, RTLD_LAZY,
                    Library.OPTION_STRING_ENCODING, "UTF-8",
                    Library.OPTION_FUNCTION_MAPPER, names));
        Native.register(OpenVinoApi.class, library);
      } catch (IOException | LinkageError e) {
        throw new InferenceException(
            Code.LOCAL_FAULT, "OpenVINO does not start: " + brief(e.toString()), e);
      }
      long[] created = new long[1];
      check(coreCreate(created), Code.LOCAL_FAULT);
      core = created[0];
    }
    return core;
  }

  private static Path find(Path directory) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "libopenvino_c.so*")) {
      for (Path file : files) {
        return file.toAbsolutePath();
      }
    }
    throw new NoSuchFileException(directory.resolve("libopenvino_c.so").toString());
  }

  /** Fails with that code and OpenVINO's last message, unless the status is 0. */
  static void check(int status, Code code) throws InferenceException {
    if (status != 0) {
      String message = take(getLastErrMsg());
      throw new InferenceException(
          message.contains("bad_alloc") || message.contains("Failed to allocate")
              ? Code.OUT_OF_MEMORY
              : code,
          "OpenVINO failed with status %d: %s".formatted(status, brief(message)));
    }
  }

  /** Reads and frees a string that OpenVINO has allocated. */
  static String take(long address) {
    if (address == 0) {
      return "";
    }
    String text = new Pointer(address).getString(0, "UTF-8");
    free(address);
    return text;
  }

  /** Returns a message in one line, without the positions in OpenVINO's source. */
  static String brief(String message) {
    String line =
        message
            .replaceAll("(Exception from|Check '.*' failed at) \\S+:\\d+:?", "")
            .replaceAll("\\s+", " ")
            .strip();
    return line.length() <= MAX_MESSAGE_CHARS ? line : line.substring(0, MAX_MESSAGE_CHARS) + "...";
  }

  private static native long getLastErrMsg();

  private static native void free(long text);

  private static native int coreCreate(long[] core);

  static native int coreReadModel(long core, String path, long weightsPath, long[] model);

  /** Takes {@code count} pairs of pointers, to a key and its value. */
  static native int coreCompileModelProps(
      long core, long model, String device, long count, Pointer properties, long[] compiled);

  static native int coreGetProperty(long core, String device, String key, long[] value);

  /** Writes a pointer to the names, and their number. */
  static native int coreGetAvailableDevices(long core, long[] devices);

  static native void availableDevicesFree(long[] devices);

  static native void modelFree(long model);

  static native int compiledModelCreateInferRequest(long compiled, long[] request);

  static native void compiledModelFree(long compiled);

  static native int inferRequestSetTensor(long request, Pointer name, long tensor);

  static native int inferRequestGetTensor(long request, Pointer name, long[] tensor);

  static native int inferRequestInfer(long request);

  static native int inferRequestStartAsync(long request);

  static native int inferRequestWait(long request);

  static native void inferRequestFree(long request);

  /** The C function takes the rank and the dimensions as one struct, in the same two registers. */
  static native int tensorCreateFromHostPtr(
      int type, long rank, long[] dimensions, Pointer data, long[] tensor);

  /** Writes the rank, and a pointer to the dimensions. */
  static native int tensorGetShape(long tensor, long[] shape);

  static native int shapeFree(long[] shape);

  static native int tensorGetElementType(long tensor, int[] type);

  static native int tensorData(long tensor, long[] data);

  static native void tensorFree(long tensor);
}
