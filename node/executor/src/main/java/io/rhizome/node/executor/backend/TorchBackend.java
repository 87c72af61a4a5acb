// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import ai.djl.MalformedModelException;
import ai.djl.Model;
import ai.djl.engine.EngineException;
import ai.djl.ndarray.types.DataType;
import ai.djl.util.Platform;
import ai.djl.util.Utils;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.executor.devices.GpuLibrary;
import io.rhizome.node.executor.devices.HostSystem;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs TorchScript models with PyTorch through DJL, offline. The CPU libraries are unpacked from
 * the class path into DJL's cache directory ({@code DJL_CACHE_DIR}). For NVIDIA GPUs, it takes the
 * libtorch of {@code rhizome gpu setup}, or that which {@code PYTORCH_LIBRARY_PATH} names.
 *
 * <p>On the CPU, a call uses its share of the cores; see {@link TorchThreads}. Existing system
 * properties are not overridden.
 */
public final class TorchBackend implements Backend {
  static final String THREADS_PROPERTY = "ai.djl.pytorch.num_threads";
  private static final String NAME = "PyTorch";
  private static final String SUFFIX = ".pt";

  private static final String LIBRARY_PATH = "PYTORCH_LIBRARY_PATH";

  /** DJL's name for libtorch with CUDA 12.8, the only one with CUDA that it knows. */
  private static final String CUDA_FLAVOR = "cu128";

  private static final Object INITIALISATION = new Object();

  /**
   * The types that libtorch, DJL and the protocol all support. An input of any other type,
   * including INT16 and BF16, crashes the process in DJL 0.36's native code and must be rejected.
   */
  private static final Map<Datatype, DataType> TYPES = types();

  private static Map<Datatype, DataType> types() {
    Map<Datatype, DataType> types = new EnumMap<>(Datatype.class);
    types.put(Datatype.BOOL, DataType.BOOLEAN);
    types.put(Datatype.UINT8, DataType.UINT8);
    types.put(Datatype.INT8, DataType.INT8);
    types.put(Datatype.INT32, DataType.INT32);
    types.put(Datatype.INT64, DataType.INT64);
    types.put(Datatype.FP16, DataType.FLOAT16);
    types.put(Datatype.FP32, DataType.FLOAT32);
    types.put(Datatype.FP64, DataType.FLOAT64);
    return Collections.unmodifiableMap(types);
  }

  private final @Nullable Path gpuLibraries;
  private final Supplier<List<Gpu>> gpus;

  /** The directory of an installed libtorch; null for that of the class path. */
  private final @Nullable Path libtorch;

  private boolean started;

  /** A backend without the libraries of {@code gpu setup}. */
  public TorchBackend() {
    this(null, List::of);
  }

  public TorchBackend(@Nullable Path gpuLibraries, Supplier<List<Gpu>> gpus) {
    this.gpuLibraries = gpuLibraries;
    this.gpus = gpus;
    String named = System.getenv(LIBRARY_PATH);
    this.libtorch =
        named != null ? Path.of(named) : GpuLibrary.PYTORCH_CUDA.find(gpuLibraries).orElse(null);
  }

  @Override
  public String name() {
    return "pytorch";
  }

  /** Returns whether this installation includes PyTorch's libraries, which are for Linux. */
  public static boolean isInstalled() {
    return !HostSystem.WINDOWS
        && !HostSystem.MAC
        && TorchBackend.class.getResource("/native/lib/pytorch.properties") != null;
  }

  @Override
  public void start() throws InferenceException {
    if (started) {
      return;
    }
    if (!isInstalled()) {
      throw new InferenceException(
          Code.LOCAL_FAULT,
          "this installation has no PyTorch: add the package rhizome-pytorch (Linux only), or convert"
              + " the model to ONNX");
    }
    synchronized (INITIALISATION) {
      setIfAbsent("ai.djl.offline", "true");
      setIfAbsent("OPT_OUT_TRACKING", "true");
      setIfAbsent(THREADS_PROPERTY, "1");
      setIfAbsent("ai.djl.pytorch.num_interop_threads", "1");
      try {
        selectLibtorch();
        if (unpacked()) {
          ai.djl.engine.Engine.getEngine(NAME);
        } else {
          unpackUnderFileLock();
        }
        started = true;
      } catch (IOException | EngineException | IllegalStateException | LinkageError e) {
        throw new InferenceException(
            Code.LOCAL_FAULT, "PyTorch does not start: " + TorchErrors.root(e), e);
      }
    }
  }

  /** A libtorch for CUDA does not load without the driver, so the bundled one serves then. */
  private void selectLibtorch() throws IOException {
    if (System.getenv(LIBRARY_PATH) != null) {
      setIfAbsent("PYTORCH_FLAVOR", hasCuda() ? CUDA_FLAVOR : "cpu");
    } else if (libtorch != null && gpus.get().stream().anyMatch(gpu -> gpu.access().cuda())) {
      CudaLibraries.preload(GpuLibrary.CUDA, gpuLibraries);
      CudaLibraries.preload(GpuLibrary.PYTORCH_CUDA, gpuLibraries);
      setIfAbsent(LIBRARY_PATH, libtorch.toAbsolutePath().toString());
      setIfAbsent("PYTORCH_FLAVOR", CUDA_FLAVOR);
    }
  }

  /** Adds DJL's binding to a libtorch for CUDA, so that a node need not write it into a cache. */
  public static void copyCudaBinding(Path libtorch) throws IOException {
    String name = System.mapLibraryName("djl_torch");
    String resource = "/jnilib/linux-x86_64/" + CUDA_FLAVOR + "/" + name;
    try (InputStream in = TorchBackend.class.getResourceAsStream(resource)) {
      if (in == null) {
        throw new NoSuchFileException(resource);
      }
      Files.copy(in, libtorch.resolve(ai.djl.engine.Engine.getDjlVersion() + "-" + name));
    }
  }

  private boolean hasCuda() {
    return libtorch != null && Files.exists(libtorch.resolve(System.mapLibraryName("torch_cuda")));
  }

  @Override
  public GpuUse gpuUse() {
    return GpuUse.ONE_GPU;
  }

  @Override
  public String gpuObstacle(Gpu gpu) {
    if (!gpu.access().cuda()) {
      return "PyTorch runs only on NVIDIA's GPUs; convert the model to ONNX";
    }
    return isInstalled() && hasCuda()
        ? ""
        : "PyTorch has no libraries for this GPU; run `rhizome gpu setup`";
  }

  private static void setIfAbsent(String property, String value) {
    if (System.getProperty(property) == null) {
      System.setProperty(property, value);
    }
  }

  /** Returns whether DJL's JNI library, the last file that it unpacks, exists. */
  private static boolean unpacked() {
    Platform platform = Platform.detectPlatform("pytorch");
    String directory =
        platform.getVersion() + "-" + platform.getFlavor() + "-" + platform.getClassifier();
    String library = platform.getApiVersion() + "-" + System.mapLibraryName("djl_torch");
    return Files.exists(cacheDirectory().resolve(directory).resolve(library));
  }

  private static void unpackUnderFileLock() throws IOException {
    Path cache = Files.createDirectories(cacheDirectory());
    try (FileChannel channel =
            FileChannel.open(
                cache.resolve("rhizome.lock"),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE);
        FileLock lock = channel.lock()) {
      if (lock.isValid()) {
        ai.djl.engine.Engine.getEngine(NAME);
      }
    }
  }

  private static Path cacheDirectory() {
    return Utils.getEngineCacheDir("pytorch");
  }

  @Override
  public LoadedModel load(Manifest manifest, Path directory, Device device)
      throws InferenceException {
    requireTypes(manifest.inputs());
    requireTypes(manifest.outputs());
    Path file = ModelFiles.find(manifest, directory, SUFFIX);
    Model model = Model.newInstance(manifest.name(), djlDevice(device), NAME);
    boolean good = false;
    try {
      model.load(file.getParent(), file.getFileName().toString(), Map.of("mapLocation", "true"));
      TorchModel loaded = new TorchModel(model, manifest, TorchSignature.read(file));
      good = true;
      return loaded;
    } catch (IOException | MalformedModelException | RuntimeException e) {
      throw new InferenceException(
          TorchErrors.code(e, Code.UNLOADABLE),
          "PyTorch cannot load '" + file.getFileName() + "': " + TorchErrors.brief(e),
          e);
    } finally {
      if (!good) {
        model.close();
      }
    }
  }

  private static ai.djl.Device djlDevice(Device device) {
    return device.isGpu() ? ai.djl.Device.gpu(device.gpu()) : ai.djl.Device.cpu();
  }

  /** Returns DJL's type for a datatype that {@link #load} accepted. */
  static DataType type(Datatype datatype) {
    DataType type = TYPES.get(datatype);
    if (type == null) {
      throw new IllegalArgumentException("PyTorch has no " + datatype);
    }
    return type;
  }

  /** Returns the protocol's datatype for a DJL type, or null if there is none. */
  static @Nullable Datatype datatype(DataType type) {
    for (Map.Entry<Datatype, DataType> entry : TYPES.entrySet()) {
      if (entry.getValue() == type) {
        return entry.getKey();
      }
    }
    return null;
  }

  private static void requireTypes(List<TensorSpec> specs) throws InferenceException {
    for (TensorSpec spec : specs) {
      if (!TYPES.containsKey(spec.datatype())) {
        throw new InferenceException(
            Code.UNLOADABLE,
            "the pytorch engine cannot take '" + spec + "'; it has " + TYPES.keySet());
      }
    }
  }
}
