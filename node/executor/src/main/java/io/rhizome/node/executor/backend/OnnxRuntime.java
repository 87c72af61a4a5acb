// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import ai.onnxruntime.OrtEnvironment;
import ai.onnxruntime.OrtEpDevice;
import ai.onnxruntime.OrtException;
import ai.onnxruntime.OrtHardwareDevice;
import ai.onnxruntime.OrtLoggingLevel;
import ai.onnxruntime.OrtSession.SessionOptions;
import ai.onnxruntime.providers.OrtCUDAProviderOptions;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.NativeExit;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.executor.devices.Gpu.Access;
import io.rhizome.node.executor.devices.Gpu.Kind;
import io.rhizome.node.executor.devices.GpuLibrary;
import io.rhizome.node.executor.devices.GpuSource;
import io.rhizome.node.executor.devices.Vendor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * ONNX Runtime in this process, with its providers for GPUs: CUDA for NVIDIA's, and WebGPU for any
 * GPU with a driver for Vulkan, Direct3D 12 or Metal. Thread-safe.
 *
 * <p>The runtime starts with the first ONNX model, so it costs other nodes no memory or time. Only
 * the WebGPU provider makes it start earlier, to list its GPUs.
 */
public final class OnnxRuntime implements GpuSource {
  /** The remedy for a {@linkplain #findFault fault}. */
  public static final String CACHE_REMEDY =
      "set DJL_CACHE_DIR and XDG_CACHE_HOME to a writable directory that may hold programs, and restart the node";

  /** The ways in which the runtime computes. */
  enum ExecutionProvider {
    CPU,
    CUDA,
    WEBGPU
  }

  /** All models share one WebGPU context, so its users hold this lock. */
  static final Object WEBGPU_LOCK = new Object();

  private static final String WEBGPU = "WebGpuExecutionProvider";

  /** The provider's own variable, without which it lists no software adapter. */
  private static final String ALLOW_SOFTWARE = "ORT_WEBGPU_EP_ALLOW_SOFTWARE_ADAPTER";

  private final @Nullable Path libraries;
  private final @Nullable Path gpuLibraries;
  private final @Nullable Path webGpuProvider;
  private @Nullable OrtEnvironment environment;
  private @Nullable List<Gpu> adapters;
  private volatile String webGpuFault = "";

  /**
   * Uses the libraries that are installed now.
   *
   * @param configured a directory with the runtime's libraries; null for those of {@code gpu
   *     setup}, or else the bundled ones
   */
  public OnnxRuntime(@Nullable Path configured, @Nullable Path gpuLibraries) {
    this.libraries =
        configured != null ? configured : GpuLibrary.ONNX_CUDA.find(gpuLibraries).orElse(null);
    this.gpuLibraries = gpuLibraries;
    this.webGpuProvider =
        GpuLibrary.ONNX_WEBGPU
            .find(gpuLibraries)
            .map(found -> found.resolve(System.mapLibraryName("onnxruntime_providers_webgpu")))
            .orElse(null);
  }

  /** Adds Java's binding to a directory with another build of the runtime, such as a Jetson's. */
  public static void copyBinding(Path directory) throws IOException {
    OnnxLibraries.copyBinding(directory);
  }

  /**
   * Returns why this machine cannot load the runtime's libraries, without loading them. Blocks.
   *
   * @param libraries their directory; null for the bundled ones
   */
  public static Optional<String> findFault(@Nullable Path libraries) {
    return OnnxLibraries.findFault(libraries);
  }

  /** Starts the runtime, unless it runs. Fails with {@code LOCAL_FAULT}. */
  synchronized OrtEnvironment start() throws InferenceException {
    if (environment != null) {
      return environment;
    }
    OnnxLibraries.disableTelemetry();
    NativeExit.watch();
    try {
      if (libraries == null) {
        OnnxLibraries.unpack();
      } else {
        OnnxLibraries.use(libraries.toAbsolutePath());
      }
      environment = OrtEnvironment.getEnvironment(OrtLoggingLevel.ORT_LOGGING_LEVEL_ERROR);
      if (OnnxNativeApi.INSTANCE != null) {
        OnnxNativeApi.INSTANCE.retainEnvironment();
      }
      return environment;
    } catch (IOException | OrtException | RuntimeException | LinkageError e) {
      throw new InferenceException(
          Code.LOCAL_FAULT,
          "ONNX Runtime does not start on this machine: "
              + findFault(libraries).map(fault -> fault + "; " + CACHE_REMEDY).orElse(e.toString()),
          e);
    }
  }

  /** Lists the GPUs of the WebGPU provider. */
  @Override
  public synchronized List<Gpu> read() {
    if (adapters == null) {
      adapters = List.of();
      try {
        if (webGpuProvider != null) {
          adapters = listAdapters(webGpuProvider);
        }
      } catch (InferenceException | OrtException e) {
        webGpuFault = "ONNX Runtime's WebGPU provider does not load: " + e.getMessage();
      }
    }
    return adapters;
  }

  private List<Gpu> listAdapters(Path provider) throws InferenceException, OrtException {
    if (System.getenv(ALLOW_SOFTWARE) == null) {
      // Otherwise a card without a Vulkan driver would silently be emulated on the CPU.
      OnnxLibraries.setVariable("VK_LOADER_DRIVERS_DISABLE", "*lvp*,*swiftshader*");
    }
    if (webGpuDevices().isEmpty()) {
      start().registerExecutionProviderLibrary("webgpu", provider.toAbsolutePath().toString());
    }
    List<Gpu> gpus = new ArrayList<>();
    for (OrtEpDevice device : webGpuDevices()) {
      Vendor vendor = Vendor.ofPciId(device.getDevice().getVendorId());
      String id = "WebGPU" + gpus.size();
      if (device.getDevice().getType() == OrtHardwareDevice.OrtHardwareDeviceType.CPU) {
        gpus.add(new Gpu(id, "software adapter", 0, 0, -1, Kind.SOFTWARE, Access.WEBGPU));
      } else if (vendor != Vendor.OTHER) {
        // The provider also lists the display controllers of servers and virtual machines.
        gpus.add(new Gpu(id, vendor.genericName(), 0, 0, -1, Kind.INTEGRATED, Access.WEBGPU));
      }
    }
    return gpus;
  }

  private List<OrtEpDevice> webGpuDevices() throws InferenceException, OrtException {
    return start().getEpDevices().stream()
        .filter(device -> device.getEpName().equals(WEBGPU))
        .toList();
  }

  /** Returns the provider that reaches a GPU; {@code CPU} if none does. */
  ExecutionProvider provider(Gpu gpu) {
    if (gpu.access().cuda() && libraries != null && OnnxLibraries.hasCuda(libraries)) {
      return ExecutionProvider.CUDA;
    }
    return gpu.access().webGpu() ? ExecutionProvider.WEBGPU : ExecutionProvider.CPU;
  }

  /** Explains why no provider reaches a GPU. */
  String obstacle() {
    if (!webGpuFault.isEmpty()) {
      return webGpuFault;
    }
    return webGpuProvider == null
        ? "ONNX Runtime has no libraries for this GPU; run `rhizome gpu setup`"
        : "ONNX Runtime's WebGPU provider takes only the fastest real GPU, which this is not";
  }

  void addCuda(SessionOptions options, int gpu) throws IOException, OrtException {
    CudaLibraries.preload(GpuLibrary.CUDA, gpuLibraries);
    try (OrtCUDAProviderOptions cuda = new OrtCUDAProviderOptions(gpu)) {
      // By default, the arena grows by doubling.
      cuda.add("arena_extend_strategy", "kSameAsRequested");
      // By default, each new input shape tries all algorithms first.
      cuda.add("cudnn_conv_algo_search", "HEURISTIC");
      options.addCUDA(cuda);
    }
  }

  void addWebGpu(SessionOptions options, Gpu gpu) throws InferenceException, OrtException {
    if (gpu.kind() == Kind.SOFTWARE) {
      // A test on a software adapter would prove nothing if operators ran on the CPU instead.
      options.addConfigEntry("session.disable_cpu_ep_fallback", "1");
    }
    // By default, an index out of range in a request reads foreign memory, or crashes the driver.
    options.addExecutionProvider(webGpuDevices().subList(0, 1), Map.of("enableRobustness", "1"));
  }
}
