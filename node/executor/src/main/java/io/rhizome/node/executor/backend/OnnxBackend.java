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
import ai.onnxruntime.providers.OrtCUDAProviderOptions;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.ScratchFiles;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Runs ONNX models with ONNX Runtime's Java API, on the CPU or, given its CUDA libraries, on NVIDIA
 * GPUs.
 *
 * <p>On the CPU, each call uses only the calling thread. The runtime starts with the first ONNX
 * model, so it costs other nodes no memory or time.
 */
public final class OnnxBackend implements Backend {
  /** The parameter for the cores that one request computes on. */
  public static final String THREADS = "threads";

  private static final String SUFFIX = ".onnx";

  private final @Nullable Path libraries;
  private @Nullable OrtEnvironment environment;

  /** Uses the libraries of that directory; null for the runtime's own. */
  public OnnxBackend(@Nullable Path libraries) {
    this.libraries = libraries;
  }

  @Override
  public String name() {
    return "onnx";
  }

  @Override
  public void start() throws InferenceException {
    if (environment != null) {
      return;
    }
    OnnxLibraries.disableTelemetry();
    try {
      if (libraries == null) {
        OnnxLibraries.unpack();
      } else {
        OnnxLibraries.use(libraries);
      }
      environment = OrtEnvironment.getEnvironment(OrtLoggingLevel.ORT_LOGGING_LEVEL_ERROR);
    } catch (IOException | RuntimeException | LinkageError e) {
      throw new InferenceException(
          Code.LOCAL_FAULT, "ONNX Runtime does not start on this machine: " + e, e);
    }
  }

  @Override
  public String gpuObstacle() {
    return libraries != null && OnnxLibraries.hasCuda(libraries)
        ? ""
        : "ONNX Runtime's own libraries use the CPU only; set 'executor.onnxLibraries' to a directory"
            + " with those for CUDA";
  }

  @Override
  public LoadedModel load(Manifest manifest, Path directory, Device device)
      throws InferenceException {
    OrtEnvironment started = environment;
    if (started == null) {
      throw new IllegalStateException("load() before start()");
    }
    Path file = ModelFiles.find(manifest, directory, SUFFIX);
    try (SessionOptions options = new SessionOptions()) {
      options.setIntraOpNumThreads(threads(manifest));
      configure(options, device);
      OrtSession session = open(started, file, options, manifest);
      boolean good = false;
      try {
        Map<String, NodeInfo> inputs = session.getInputInfo();
        requireDeclared("input", manifest.inputs(), inputs);
        requireDeclared("output", manifest.outputs(), session.getOutputInfo());
        good = true;
        return new OnnxModel(started, session, inputs, manifest, device);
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
      if (!servesMaps(manifest, session.getOutputInfo())) {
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
        OnnxRewrite.copy(file, copy);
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
        .anyMatch(
            node ->
                node != null && node.getInfo() instanceof SequenceInfo list && list.sequenceOfMaps);
  }

  /** The cores that one request computes on: the parameter {@code threads}, or 1. */
  private static int threads(Manifest manifest) throws InferenceException {
    String text = manifest.parameters().getOrDefault(THREADS, "1");
    if (!text.matches("[1-9]\\d{0,2}")) {
      throw new InferenceException(
          Code.UNLOADABLE, "parameter 'threads' must be from 1 to 999, not '" + text + "'");
    }
    return Math.min(Integer.parseInt(text), Runtime.getRuntime().availableProcessors());
  }

  private static void configure(SessionOptions options, Device device)
      throws OrtException, InferenceException {

    options.setInterOpNumThreads(1);
    // Errors reach the caller as exceptions, so do not log them too.
    options.setSessionLogLevel(OrtLoggingLevel.ORT_LOGGING_LEVEL_FATAL);
    options.addConfigEntry("session.intra_op.allow_spinning", "0");
    // The arena would never release the memory of one large request.
    options.setCPUArenaAllocator(false);
    if (device.isGpu()) {
      addCuda(options, device);
    }
  }

  private static void addCuda(SessionOptions options, Device device) throws InferenceException {
    try (OrtCUDAProviderOptions cuda = new OrtCUDAProviderOptions(device.gpu())) {
      // By default, the arena grows by doubling.
      cuda.add("arena_extend_strategy", "kSameAsRequested");
      // By default, each new input shape tries all algorithms first.
      cuda.add("cudnn_conv_algo_search", "HEURISTIC");
      options.addCUDA(cuda);
    } catch (OrtException e) {
      throw new InferenceException(
          Code.UNLOADABLE,
          "ONNX Runtime cannot use %s: %s. It needs CUDA 12 and cuDNN 9; LD_LIBRARY_PATH may name their directories"
              .formatted(device, OnnxErrors.brief(e)),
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
