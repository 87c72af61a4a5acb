// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import ai.onnxruntime.NodeInfo;
import ai.onnxruntime.OnnxJavaType;
import ai.onnxruntime.OnnxTensor;
import ai.onnxruntime.OnnxValue;
import ai.onnxruntime.OrtEnvironment;
import ai.onnxruntime.OrtException;
import ai.onnxruntime.OrtSession;
import ai.onnxruntime.TensorInfo;
import io.rhizome.node.executor.Headroom;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.ModelRuntime;
import io.rhizome.node.executor.RequestLimits;
import io.rhizome.node.executor.StopSignal;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.node.executor.backend.OnnxRuntime.ExecutionProvider;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A loaded ONNX graph. Its tensors use native memory, so they are closed even after an error. */
final class OnnxModel implements LoadedModel {
  private static final Logger log = LoggerFactory.getLogger(OnnxModel.class);

  private static final long CHANNELS = 3;

  private final OrtEnvironment environment;
  private final OrtSession session;
  private final @Nullable OnnxThreads threads;
  private final Device device;
  private final ModelRuntime runtime;
  private final double layerBytesPerPixel;
  private final ExecutionProvider provider;
  private final ArenaShrinking shrinking = new ArenaShrinking();
  private final Map<String, NodeInfo> inputs;
  private final Set<String> outputs = new LinkedHashSet<>();

  /**
   * Takes ownership of the session.
   *
   * @param threads null if each call has a fixed number of threads
   * @param inputs the inputs that the file declares, by their names
   */
  OnnxModel(
      OrtEnvironment environment,
      OrtSession session,
      @Nullable OnnxThreads threads,
      Map<String, NodeInfo> inputs,
      Manifest manifest,
      Device device,
      ExecutionProvider provider,
      double layerBytesPerPixel,
      String precision) {
    this.runtime = new ModelRuntime("ONNX Runtime " + environment.getVersion(), precision, "");
    this.layerBytesPerPixel = layerBytesPerPixel;
    this.provider = provider;
    this.device = device;
    this.environment = environment;
    this.session = session;
    this.threads = threads;
    this.inputs = inputs;
    for (TensorSpec output : manifest.outputs()) {
      outputs.add(output.name());
    }
  }

  @Override
  public Optional<ModelRuntime> runtime() {
    return Optional.of(runtime);
  }

  @Override
  public double layerBytesPerPixel() {
    return layerBytesPerPixel;
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs) throws InferenceException {
    return run(inputs, StopSignal.never());
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs, StopSignal stop) throws InferenceException {
    if (provider != ExecutionProvider.WEBGPU) {
      return compute(inputs, stop);
    }
    synchronized (OnnxRuntime.WEBGPU_LOCK) {
      return compute(inputs, stop);
    }
  }

  private List<Tensor> compute(List<Tensor> inputs, StopSignal stop) throws InferenceException {
    Map<String, OnnxTensor> arguments = new LinkedHashMap<>();
    try {
      // Decoded images are in native memory already, and the runtime does not modify inputs.
      List<ByteBuffer> copies =
          inputs.size() == 1 && inputs.get(0).data().isDirect()
              ? List.of(inputs.get(0).data().slice().order(ByteOrder.LITTLE_ENDIAN))
              : ScratchMemory.copies(inputs);
      for (int i = 0; i < inputs.size(); i++) {
        Tensor input = inputs.get(i);
        arguments.put(input.name(), OnnxTensors.create(environment, input, copies.get(i)));
      }
      try (OrtSession.Result result = call(arguments, shrinks(inputs), stop)) {
        long bytes = heapBytes(result);
        RequestLimits.requireOutputs(bytes);
        Headroom.current().reserve(bytes, 0);
        List<Tensor> tensors = new ArrayList<>(outputs.size());
        for (Map.Entry<String, OnnxValue> output : result) {
          tensors.add(OnnxTensors.read(output.getKey(), output.getValue()));
        }
        return tensors;
      }
    } catch (OrtException e) {
      throw OnnxErrors.ofCall(e);
    } finally {
      arguments.values().forEach(OnnxTensor::close);
      Headroom.current().release();
    }
  }

  private boolean shrinks(List<Tensor> inputs) {
    return provider == ExecutionProvider.CUDA
        && shrinking.isDueAfter(inputs.stream().mapToLong(input -> input.data().remaining()).sum());
  }

  /** The runtime looks for an abort before each operator. */
  private OrtSession.Result call(Map<String, OnnxTensor> arguments, boolean shrink, StopSignal stop)
      throws OrtException {
    try (OrtSession.RunOptions options = new OrtSession.RunOptions()) {
      if (shrink) {
        options.addRunConfigEntry("memory.enable_memory_arena_shrinkage", device.toString());
      }
      stop.setAbort(() -> abort(options));
      try {
        if (threads != null) {
          threads.beginCall(CallThreads.forCaller());
        }
        return session.run(arguments, outputs, options);
      } finally {
        stop.setAbort(null);
        if (threads != null) {
          threads.endCall();
        }
      }
    }
  }

  private static void abort(OrtSession.RunOptions options) {
    try {
      options.setTerminate(true);
    } catch (OrtException e) {
      log.warn("an ONNX call cannot be aborted: {}", OnnxErrors.brief(e));
    }
  }

  private static long heapBytes(OrtSession.Result result) throws OrtException, InferenceException {
    long bytes = 0;
    for (Map.Entry<String, OnnxValue> output : result) {
      if (output.getValue() instanceof OnnxTensor tensor) {
        TensorInfo info = tensor.getInfo();
        bytes +=
            info.type == OnnxJavaType.STRING
                ? OnnxStrings.heapBytes(tensor)
                : info.getNumElements() * info.type.size;
      }
    }
    return bytes;
  }

  /**
   * Follows the names that exporters give to dimensions: images have three channels, and a mask
   * covers {@code past_sequence_length + sequence_length} tokens.
   */
  @Override
  public List<Long> exampleShape(TensorSpec input, long batch, long size) {
    List<Long> shape = Tensors.shape(input, batch, size);
    NodeInfo node = inputs.get(input.name());
    if (node != null && node.getInfo() instanceof TensorInfo tensor) {
      String[] names = tensor.getDimensionNames();
      for (int i = 1; i < Math.min(shape.size(), names.length); i++) {
        if (input.shape().get(i) == -1) {
          int terms = names[i].split("\\+", -1).length;
          shape.set(i, names[i].contains("channel") ? CHANNELS : size * terms);
        }
      }
    }
    return shape;
  }

  @Override
  public void close() {
    if (threads != null) {
      threads.close();
    }
    try {
      if (provider == ExecutionProvider.WEBGPU) {
        synchronized (OnnxRuntime.WEBGPU_LOCK) {
          session.close();
        }
      } else {
        session.close();
      }
    } catch (OrtException e) {
      log.warn("an ONNX model did not free its memory: {}", OnnxErrors.brief(e));
    }
    NativeMemory.trim();
  }
}
