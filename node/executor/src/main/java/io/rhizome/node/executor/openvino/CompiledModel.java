// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.openvino;

import static io.rhizome.node.executor.openvino.OpenVinoApi.check;

import com.sun.jna.Memory;
import com.sun.jna.Native;
import com.sun.jna.Pointer;
import com.sun.jna.StringArray;
import io.rhizome.node.executor.Headroom;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.RequestLimits;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.executor.backend.ScratchMemory;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.IntSupplier;
import java.util.stream.Stream;

/** A graph that OpenVINO has compiled for a device. Thread-safe until closed. */
final class CompiledModel implements AutoCloseable {
  /** The values of {@code ov_element_type_e}. */
  private static final Map<Datatype, Integer> TYPES =
      Map.of(
          Datatype.BOOL, 1,
          Datatype.BF16, 2,
          Datatype.FP16, 3,
          Datatype.FP32, 4,
          Datatype.INT8, 7,
          Datatype.INT16, 8,
          Datatype.INT32, 9,
          Datatype.INT64, 10,
          Datatype.UINT8, 16);

  /** OpenVINO walks a graph by recursion, and expects more stack than Java's threads have. */
  private static final long COMPILER_STACK_BYTES = 32 << 20;

  private final long handle;
  private final List<TensorSpec> outputs;
  private final Map<String, Pointer> names = new HashMap<>();

  /** There are as many requests as calls have ever run at once. */
  private final Deque<Long> idleRequests = new ConcurrentLinkedDeque<>();

  private CompiledModel(long handle, Manifest manifest) {
    this.handle = handle;
    this.outputs = manifest.outputs();
    tensorsOf(manifest).forEach(spec -> names.put(spec.name(), inNativeMemory(spec.name())));
  }

  private static Stream<TensorSpec> tensorsOf(Manifest manifest) {
    return Stream.concat(manifest.inputs().stream(), manifest.outputs().stream());
  }

  private static Pointer inNativeMemory(String text) {
    Memory memory = new Memory(text.getBytes(StandardCharsets.UTF_8).length + 1L);
    memory.setString(0, text, "UTF-8");
    return memory;
  }

  /** Reads an ONNX file, and returns an {@code ov_model_t} that the caller frees. Blocks. */
  static long read(long core, Path file) throws InferenceException {
    long[] model = new long[1];
    String path = file.toAbsolutePath().toString();
    callWithLargeStack(() -> OpenVinoApi.coreReadModel(core, path, 0, model));
    return model[0];
  }

  /** Fails with {@code UNLOADABLE} if OpenVINO would not keep the values of some tensor. */
  static void requireDatatypes(Manifest manifest) throws InferenceException {
    for (TensorSpec spec : tensorsOf(manifest).toList()) {
      if (!TYPES.containsKey(spec.datatype())) {
        throw new InferenceException(
            Code.UNLOADABLE, "OpenVINO does not compute with the datatype of " + spec);
      }
    }
  }

  /** Compiles a model from {@link #read}. Blocks. */
  static CompiledModel compile(
      long core, long model, Manifest manifest, String device, Map<String, String> properties)
      throws InferenceException {
    StringArray pairs =
        new StringArray(
            properties.entrySet().stream()
                .flatMap(property -> Stream.of(property.getKey(), property.getValue()))
                .toArray(String[]::new));
    long[] compiled = new long[1];
    try {
      callWithLargeStack(() ->
          OpenVinoApi.coreCompileModelProps(
              core, model, device, properties.size(), pairs, compiled));
    } finally {
      Reference.reachabilityFence(pairs);
    }
    return new CompiledModel(compiled[0], manifest);
  }

  /** The new thread has the caller's priority, which OpenVINO's own threads inherit in turn. */
  private static void callWithLargeStack(IntSupplier call) throws InferenceException {
    int status =
        CompletableFuture.supplyAsync(
                call::getAsInt,
                task -> {
                  Thread thread = new Thread(null, task, "rhizome-compiler", COMPILER_STACK_BYTES);
                  thread.setDaemon(true);
                  thread.start();
                })
            .join();
    check(status, Code.UNLOADABLE);
  }

  /**
   * Runs one call. Blocks. A call that has begun is never aborted: OpenVINO would leave some
   * operators with its shapes, and run the next call with buffers of the wrong size.
   *
   * @param onCaller true to compute on the calling thread, and false on a free stream's thread
   */
  List<Tensor> run(List<Tensor> inputs, StopSignal stop, boolean onCaller)
      throws InferenceException {
    stop.check();
    long request = takeRequest();
    // Decoded images are in native memory already, and OpenVINO does not modify inputs.
    List<ByteBuffer> buffers =
        inputs.size() == 1 && inputs.get(0).data().isDirect()
            ? List.of(inputs.get(0).data().slice())
            : ScratchMemory.copies(inputs);
    try {
      for (int i = 0; i < inputs.size(); i++) {
        setInput(request, inputs.get(i), buffers.get(i));
      }
      compute(request, onCaller);
      return readOutputs(request);
    } finally {
      Reference.reachabilityFence(buffers);
      idleRequests.push(request);
      Headroom.current().release();
    }
  }

  private long takeRequest() throws InferenceException {
    Long idle = idleRequests.poll();
    if (idle != null) {
      return idle;
    }
    long[] request = new long[1];
    check(OpenVinoApi.compiledModelCreateInferRequest(handle, request), Code.MODEL_FAILED);
    return request[0];
  }

  private void setInput(long request, Tensor input, ByteBuffer data) throws InferenceException {
    long[] shape = input.shape().stream().mapToLong(Long::longValue).toArray();
    long[] tensor = new long[1];
    check(
        OpenVinoApi.tensorCreateFromHostPtr(
            TYPES.getOrDefault(input.datatype(), 0),
            shape.length,
            shape,
            Native.getDirectBufferPointer(data),
            tensor),
        Code.MODEL_FAILED);
    int status = OpenVinoApi.inferRequestSetTensor(request, nameOf(input.name()), tensor[0]);
    OpenVinoApi.tensorFree(tensor[0]);
    check(status, Code.MODEL_FAILED);
  }

  private Pointer nameOf(String tensor) throws InferenceException {
    Pointer name = names.get(tensor);
    if (name == null) {
      throw new InferenceException(Code.MODEL_FAILED, "the model has no tensor '" + tensor + "'");
    }
    return name;
  }

  private static void compute(long request, boolean onCaller) throws InferenceException {
    if (onCaller) {
      check(OpenVinoApi.inferRequestInfer(request), Code.MODEL_FAILED);
    } else {
      check(OpenVinoApi.inferRequestStartAsync(request), Code.MODEL_FAILED);
      check(OpenVinoApi.inferRequestWait(request), Code.MODEL_FAILED);
    }
  }

  private List<Tensor> readOutputs(long request) throws InferenceException {
    List<Tensor> views = new ArrayList<>(outputs.size());
    long bytes = 0;
    for (TensorSpec output : outputs) {
      long[] tensor = new long[1];
      check(
          OpenVinoApi.inferRequestGetTensor(request, nameOf(output.name()), tensor),
          Code.MODEL_FAILED);
      try {
        Tensor view = view(output, tensor[0]);
        bytes += view.data().remaining();
        views.add(view);
      } finally {
        // The request keeps the elements until its next call.
        OpenVinoApi.tensorFree(tensor[0]);
      }
    }
    RequestLimits.requireOutputs(bytes);
    Headroom.current().reserve(bytes, 0);
    views.replaceAll(CompiledModel::copyToHeap);
    return views;
  }

  private static Tensor view(TensorSpec output, long tensor) throws InferenceException {
    int[] type = new int[1];
    check(OpenVinoApi.tensorGetElementType(tensor, type), Code.MODEL_FAILED);
    if (type[0] != TYPES.getOrDefault(output.datatype(), 0)) {
      throw new InferenceException(
          Code.MODEL_FAILED, "OpenVINO gives another datatype than that of " + output);
    }
    long[] struct = new long[2];
    check(OpenVinoApi.tensorGetShape(tensor, struct), Code.MODEL_FAILED);
    List<Long> shape =
        struct[0] == 0
            ? List.of()
            : Arrays.stream(new Pointer(struct[1]).getLongArray(0, (int) struct[0]))
                .boxed()
                .toList();
    OpenVinoApi.shapeFree(struct);
    long bytes = Tensors.elements(shape) * output.datatype().elementBytes();
    RequestLimits.requireOutputs(bytes);
    ByteBuffer data = ByteBuffer.allocate(0);
    if (bytes > 0) {
      long[] address = new long[1];
      check(OpenVinoApi.tensorData(tensor, address), Code.MODEL_FAILED);
      data = new Pointer(address[0]).getByteBuffer(0, bytes);
    }
    return new Tensor(output.name(), output.datatype(), shape, data);
  }

  private static Tensor copyToHeap(Tensor view) {
    ByteBuffer data = ByteBuffer.allocate(view.data().remaining()).put(view.data()).flip();
    return new Tensor(
        view.name(), view.datatype(), view.shape(), data.order(ByteOrder.LITTLE_ENDIAN));
  }

  /** Frees the model. No call may run during or after this one. */
  @Override
  public void close() {
    idleRequests.forEach(OpenVinoApi::inferRequestFree);
    idleRequests.clear();
    OpenVinoApi.compiledModelFree(handle);
  }
}
