// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import ai.onnxruntime.NodeInfo;
import ai.onnxruntime.OrtEnvironment;
import ai.onnxruntime.OrtException;
import ai.onnxruntime.OrtLoggingLevel;
import ai.onnxruntime.OrtSession;
import ai.onnxruntime.OrtSession.SessionOptions;
import ai.onnxruntime.SequenceInfo;
import ai.onnxruntime.TensorInfo;
import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.ScratchFiles;
import io.rhizome.node.executor.backend.OnnxRuntime.ExecutionProvider;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs ONNX models with ONNX Runtime's Java API, on the CPU or on a GPU that {@link OnnxRuntime}
 * reaches. On the CPU, a call computes on the calling thread, and on free cores; see {@link
 * OnnxThreads}.
 */
public final class OnnxBackend implements Backend {
  /** The parameter for the cores that one request computes on. */
  public static final String THREADS = "threads";

  private static final String SUFFIX = ".onnx";

  /** A thread spins this long for the next operator. Waking it for each costs a query 15%. */
  private static final String SPIN_MICROS = "200";

  private final OnnxRuntime runtime;
  private final int threadsPerCall;
  private final AtomicInteger unclaimedCores;
  private final Supplier<List<Gpu>> gpus;

  /** A backend for the CPU, with the libraries of that directory; null for the runtime's own. */
  public OnnxBackend(@Nullable Path libraries) {
    this(new OnnxRuntime(libraries, null), List::of, ExecutorConfig.defaults().workers());
  }

  public OnnxBackend(OnnxRuntime runtime, Supplier<List<Gpu>> gpus, int workers) {
    this.threadsPerCall = CallThreads.forWorkers(workers);
    this.unclaimedCores =
        new AtomicInteger(Math.min(workers, Runtime.getRuntime().availableProcessors()));
    this.runtime = runtime;
    this.gpus = gpus;
  }

  @Override
  public String name() {
    return "onnx";
  }

  @Override
  public void start() throws InferenceException {
    var _ = runtime.start();
  }

  @Override
  public GpuUse gpuUse() {
    return GpuUse.ONE_GPU;
  }

  @Override
  public String gpuObstacle(Gpu gpu) {
    return runtime.provider(gpu) == ExecutionProvider.CPU ? runtime.obstacle() : "";
  }

  @Override
  public LoadedModel load(Manifest manifest, Path directory, Device device)
      throws InferenceException {
    ExecutionProvider provider =
        device.isGpu() ? runtime.provider(gpu(device)) : ExecutionProvider.CPU;
    if (provider != ExecutionProvider.WEBGPU) {
      return load(manifest, directory, device, provider);
    }
    synchronized (OnnxRuntime.WEBGPU_LOCK) {
      return load(manifest, directory, device, provider);
    }
  }

  private Gpu gpu(Device device) throws InferenceException {
    List<Gpu> all = gpus.get();
    if (device.gpu() >= all.size()) {
      throw new InferenceException(Code.LOCAL_FAULT, "this machine no longer shows " + device);
    }
    return all.get(device.gpu());
  }

  private LoadedModel load(
      Manifest manifest, Path directory, Device device, ExecutionProvider provider)
      throws InferenceException {
    OrtEnvironment started = runtime.start();
    Path file = ModelFiles.find(manifest, directory, SUFFIX);
    try (SessionOptions options = new SessionOptions()) {
      OnnxNativeApi api = usesFreeCores(manifest, device) ? OnnxNativeApi.INSTANCE : null;
      if (api != null) {
        options.setIntraOpNumThreads(threadsPerCall);
        options.addConfigEntry("session.intra_op.spin_duration_us", SPIN_MICROS);
        options.addConfigEntry("session.force_spinning_stop", "1");
      } else {
        options.setIntraOpNumThreads(threads(manifest));
        options.addConfigEntry("session.intra_op.allow_spinning", "0");
      }
      configure(options);
      if (device.isGpu()) {
        addProvider(options, device, provider);
      }
      OrtSession session = open(started, file, options, manifest);
      boolean good = false;
      try {
        Map<String, NodeInfo> inputs = session.getInputInfo();
        requireDeclared("input", manifest.inputs(), inputs);
        requireDeclared("output", manifest.outputs(), session.getOutputInfo());
        double layerBytes = OnnxLayers.bytesPerPixel(manifest.inputs(), file);
        String precision = OnnxPrecision.of(manifest, file);
        good = true;
        OnnxThreads pool =
            api == null ? null : new OnnxThreads(api, session, threadsPerCall, unclaimedCores);
        return new OnnxModel(
            started, session, pool, inputs, manifest, device, provider, layerBytes, precision);
      } finally {
        if (!good) {
          session.close();
        }
      }
    } catch (OrtException e) {
      throw new InferenceException(
          OnnxErrors.code(e, Code.UNLOADABLE),
          "ONNX Runtime " + started.getVersion() + " cannot load it: " + OnnxErrors.brief(e),
          e);
    }
  }

  /** Opens the file, or else the copy from {@link OnnxRewrite} if the model needs that. */
  private static OrtSession open(
      OrtEnvironment environment, Path file, SessionOptions options, Manifest manifest)
      throws OrtException, InferenceException {
    try {
      OrtSession session = environment.createSession(file.toString(), options);
      if (!servesMaps(manifest, session.getOutputInfo())
          && OptionalInputs.namesIn(manifest).isEmpty()
          && !OnnxTies.areUnchecked(file)) {
        return session;
      }
      session.close();
    } catch (OrtException e) {
      if (!OnnxErrors.lacksLocale(e)) {
        throw e;
      }
    }
    try {
      Path copy = ScratchFiles.create(SUFFIX);
      try {
        OnnxRewrite.copy(file, copy, OptionalInputs.namesIn(manifest));
        return environment.createSession(copy.toString(), options);
      } finally {
        Files.delete(copy);
      }
    } catch (IOException e) {
      throw new InferenceException(
          Code.LOCAL_FAULT, "the model needs a copy in the temporary directory: " + e, e);
    }
  }

  private static boolean servesMaps(Manifest manifest, Map<String, NodeInfo> outputs) {
    return manifest.outputs().stream()
        .map(output -> outputs.get(output.name()))
        .anyMatch(node ->
            node != null && node.getInfo() instanceof SequenceInfo list && list.sequenceOfMaps);
  }

  private boolean usesFreeCores(Manifest manifest, Device device) {
    return threadsPerCall > 1
        && !device.isGpu()
        && !manifest.parameters().containsKey(THREADS)
        && CallThreads.benefit(manifest);
  }

  /** The fixed number of threads of each call: the parameter {@code threads}, or 1. */
  private static int threads(Manifest manifest) throws InferenceException {
    String text = manifest.parameters().getOrDefault(THREADS, "1");
    if (!text.matches("[1-9]\\d{0,2}")) {
      throw new InferenceException(
          Code.UNLOADABLE, "parameter 'threads' must be from 1 to 999, not '" + text + "'");
    }
    return Math.min(Integer.parseInt(text), Runtime.getRuntime().availableProcessors());
  }

  private static void configure(SessionOptions options) throws OrtException {
    options.setInterOpNumThreads(1);
    // Errors reach the caller as exceptions, so do not log them too.
    options.setSessionLogLevel(OrtLoggingLevel.ORT_LOGGING_LEVEL_FATAL);
    // The arena would never release the memory of one large request.
    options.setCPUArenaAllocator(false);
  }

  private void addProvider(SessionOptions options, Device device, ExecutionProvider provider)
      throws InferenceException {
    try {
      switch (provider) {
        case CUDA -> runtime.addCuda(options, device.gpu());
        case WEBGPU -> runtime.addWebGpu(options, gpu(device));
        case CPU -> throw new InferenceException(Code.LOCAL_FAULT, runtime.obstacle());
      }
    } catch (IOException | OrtException e) {
      throw new InferenceException(
          Code.LOCAL_FAULT,
          "ONNX Runtime cannot use %s: %s. `rhizome gpu setup` installs its libraries"
              .formatted(device, e instanceof OrtException ort ? OnnxErrors.brief(ort) : e),
          e);
    }
  }

  private static void requireDeclared(
      String what, List<TensorSpec> declared, Map<String, NodeInfo> actual)
      throws InferenceException {
    for (TensorSpec spec : declared) {
      NodeInfo node = actual.get(spec.name());
      if (node == null) {
        throw new InferenceException(
            Code.UNLOADABLE,
            "the file has no %s '%s'; it has %s".formatted(what, spec.name(), actual.keySet()));
      }
      if (!(node.getInfo() instanceof TensorInfo tensor)) {
        throw new InferenceException(
            Code.UNLOADABLE,
            "%s '%s' is not a tensor but %s; export the model with tensors only"
                .formatted(what, spec.name(), node.getInfo()));
      }
      Datatype type = OnnxTensors.datatype(tensor.type);
      if (type != spec.datatype()) {
        throw new InferenceException(
            Code.UNLOADABLE,
            "%s '%s' is declared as %s, and the file has %s"
                .formatted(
                    what, spec.name(), spec.datatype(), type == null ? tensor.onnxType : type));
      }
    }
  }
}
