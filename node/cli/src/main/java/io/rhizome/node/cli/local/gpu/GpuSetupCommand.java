// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.gpu;

import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.cli.output.Terminal;
import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.backend.LlamaProgram;
import io.rhizome.node.executor.backend.TorchBackend;
import io.rhizome.node.executor.devices.CudaSupport;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.executor.devices.GpuDrivers;
import io.rhizome.node.executor.devices.GpuLibrary;
import io.rhizome.node.executor.devices.GpuSource;
import io.rhizome.node.executor.devices.HostSystem;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome gpu setup}. */
@Command(
    name = "setup",
    description = {
      "Install the libraries for this machine's GPU with a node, and try each model format.",
      "Says first what it will fetch. Checks each file against a digest of this release."
    })
final class GpuSetupCommand implements Callable<Integer> {
  private static final String INTEL = "intel";

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin GpuOptions options = new GpuOptions();

  @Option(
      names = "--for",
      paramLabel = "cuda|intel|any",
      description =
          "Take NVIDIA's libraries, OpenVINO for Intel's GPUs and NPUs, or the small ones for any GPU, whatever this machine has.")
  @Nullable String target;

  @Option(
      names = "--save",
      paramLabel = "FOLDER",
      description = "Only download into this folder, for a machine without internet.")
  @Nullable Path save;

  @Option(
      names = "--platform",
      paramLabel = "NAME",
      description = "With --save: the platform of that machine, such as linux-x86_64.")
  @Nullable String platform;

  @Option(names = "--from", paramLabel = "FOLDER", description = "Take the files from this folder.")
  @Nullable Path from;

  @Option(
      names = "--onnx-wheel",
      paramLabel = "FILE",
      description = "Take ONNX Runtime for CUDA from the vendor's wheel, as on a Jetson.")
  @Nullable Path onnxWheel;

  @Option(names = "--yes", description = "Do not ask before downloading.")
  boolean yes;

  @Option(names = "--dry-run", description = "Only say what would be installed.")
  boolean dryRun;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (target != null && !List.of("cuda", INTEL, "any").contains(target)) {
      throw new IllegalArgumentException("--for is '" + target + "'; give cuda, intel or any");
    }
    if (save == null ? platform != null : from != null) {
      throw new IllegalArgumentException("--platform needs --save, and --from excludes it");
    }
    if (from != null && !Files.isDirectory(from)) {
      throw new ConfigException(
          "--from is '"
              + from
              + "', which is not a folder; give one that `gpu setup --save` has filled");
    }
    List<Gpu> gpus = findGpus();
    boolean cuda =
        target == null ? gpus.stream().anyMatch(gpu -> gpu.access().cuda()) : target.equals("cuda");
    if (save != null) {
      return save(cuda, save);
    }
    ExecutorConfig config = options.executor();
    Path directory = Objects.requireNonNull(config.gpuLibraries());
    install(plan(cuda, formatsToInstall(config)), new LibraryStore(directory));
    if (dryRun) {
      return 0;
    }
    // Only OpenVINO lists an NPU.
    if (gpus.isEmpty() && target != null && !target.equals(INTEL)) {
      out()
          .println(
              "no driver shows a GPU, so no check ran; run `rhizome gpu check`, and restart the node");
      return 0;
    }
    String restart =
        ServiceDropIn.ofThisMachine()
            .install(directory)
            .map(unit ->
                "the service may now use GPUs; run: systemctl daemon-reload && systemctl restart "
                    + unit)
            .orElse(
                INTEL.equals(target)
                    ? "restart the node, and load a model there with --device gpu:N"
                    : "restart the node, and its models use the GPU");
    if (!new MachineTrial(config, options.formats(), null).print(out())) {
      return ExitStatus.FAILED;
    }
    out().println(restart);
    return 0;
  }

  private PrintWriter out() {
    return spec.commandLine().getOut();
  }

  private List<Gpu> findGpus() throws IOException, InterruptedException {
    List<Gpu> gpus = new ArrayList<>();
    for (GpuSource driver : GpuDrivers.of(System.getenv())) {
      gpus.addAll(driver.read());
    }
    gpus.forEach(gpu -> out().println("found " + MachineTrial.describe(gpu)));
    // On Windows, only the runtimes list the GPUs of AMD and Intel.
    if (gpus.isEmpty() && target == null && !HostSystem.WINDOWS) {
      throw new ConfigException(
          "no driver shows a GPU here; install the driver, or pass the device into the container."
              + " For another machine, or another maker's GPU, give --for cuda or --for any; for an NPU, --for intel");
    }
    return gpus;
  }

  /** Leaves out the formats for which the user has a runtime, or which this installation lacks. */
  private List<String> formatsToInstall(ExecutorConfig config)
      throws IOException, InterruptedException {
    List<String> formats = new ArrayList<>(options.formats());
    if ((onnxWheel != null || config.onnxLibraries() != null) && formats.remove("onnx")) {
      out().println("ONNX uses " + (onnxWheel != null ? onnxWheel : config.onnxLibraries()));
    }
    if (!TorchBackend.isInstalled() && formats.remove("pytorch")) {
      out()
          .println("TorchScript is left out, because the package rhizome-pytorch is not installed");
    }
    LlamaProgram own = new LlamaProgram(config.llamaServer(), null, System.getenv());
    if ((config.llamaServer() != null || !own.read().isEmpty()) && formats.remove("gguf")) {
      out().println("GGUF uses " + own.find().orElse(config.llamaServer()));
    }
    return formats;
  }

  private SetupPlan plan(boolean cuda, List<String> formats)
      throws IOException, InterruptedException {
    CudaSupport support =
        target == null && save == null ? CudaSupport.read(System.getenv()) : CudaSupport.UNKNOWN;
    String system = HostSystem.WINDOWS ? "windows" : HostSystem.MAC ? "macos" : "linux";
    String own = system + (HostSystem.ARM ? "-aarch64" : "-x86_64");
    String chosen = Objects.requireNonNullElse(platform, own);
    SetupPlan plan = SetupPlan.of(Download.pinned(), chosen, cuda, support, formats);
    if (INTEL.equals(target) && formats.contains("onnx")) {
      plan = plan.withOpenVino(Download.pinned(), chosen);
    }
    plan.notes().forEach(out()::println);
    return plan;
  }

  private int save(boolean cuda, Path folder) throws IOException, InterruptedException {
    SetupPlan plan = plan(cuda, options.formats());
    var _ = announce(plan, plan.libraries(), folder);
    if (!dryRun) {
      confirm();
      var files = ArchiveSource.ofRegistries(folder, PythonFetcher.ON_PATH).get(plan.downloads());
      out()
          .println(
              "saved %d files; use them with `rhizome gpu setup --from %s --for %s --formats %s`"
                  .formatted(
                      files.size(),
                      folder,
                      Objects.requireNonNullElse(target, cuda ? "cuda" : "any"),
                      String.join(",", options.formats())));
    }
    return 0;
  }

  private void install(SetupPlan plan, LibraryStore store)
      throws IOException, InterruptedException {
    List<GpuLibrary> missing = plan.libraries().stream().filter(each -> !store.has(each)).toList();
    long neededBytes = announce(plan, missing, store.directory());
    if (dryRun) {
      return;
    }
    if (from == null && !missing.isEmpty()) {
      confirm();
    }
    for (Download download : plan.downloads()) {
      if (from == null
          && missing.contains(download.library())
          && !Files.exists(store.downloads().resolve(download.fileName()))) {
        neededBytes += download.bytes();
      }
    }
    long freeBytes = Files.createDirectories(store.directory()).toFile().getUsableSpace();
    if (freeBytes < neededBytes) {
      throw new IOException(
          "%s has %s free, and the setup needs about %s; free some space, or give fewer --formats"
              .formatted(store.directory(), size(freeBytes), size(neededBytes)));
    }
    ArchiveSource source =
        from == null
            ? ArchiveSource.ofRegistries(store.downloads(), PythonFetcher.ON_PATH)
            : ArchiveSource.ofFolder(from);
    for (GpuLibrary library : missing) {
      store.install(library, source.get(plan.downloadsOf(library)));
      out().println("installed " + library.title());
      out().flush();
    }
    if (onnxWheel != null) {
      store.installVendorWheel(onnxWheel);
    }
    store.tidy();
  }

  /** Lists the libraries, and returns the disk space that the wanted ones take once installed. */
  private long announce(SetupPlan plan, List<GpuLibrary> wanted, Path directory) {
    long totalBytes = 0;
    long unpackedBytes = 0;
    for (GpuLibrary library : plan.libraries()) {
      List<Download> downloads = plan.downloadsOf(library);
      long bytes = downloads.stream().mapToLong(Download::bytes).sum();
      String origin = " from " + (from == null ? downloads.get(0).registry().title : from);
      boolean isWanted = wanted.contains(library);
      String state = isWanted ? size(bytes) + origin : "is installed";
      out().println("  %-38s %s".formatted(library.title(), state));
      totalBytes += isWanted ? bytes : 0;
      // conda's packages are compressed more strongly than wheels and jars.
      unpackedBytes +=
          isWanted
              ? bytes * (library == GpuLibrary.LLAMA ? 5 : library == GpuLibrary.OPENVINO ? 3 : 2)
              : 0;
    }
    if (totalBytes > 0) {
      out()
          .println(
              "%s in all, about %s once installed, into %s; each maker's licence applies"
                  .formatted(size(totalBytes), size(unpackedBytes), directory));
    }
    if (from == null
        && (wanted.contains(GpuLibrary.LLAMA) || wanted.contains(GpuLibrary.ONNX_CUDA))) {
      out().println("up to 90 MB of download tools are fetched too, and deleted afterwards");
    }
    out().flush();
    return unpackedBytes;
  }

  private void confirm() {
    if (!yes && !Terminal.confirms("download?")) {
      throw new ConfigException("nothing was downloaded; pass --yes to agree without a question");
    }
  }

  private static String size(long bytes) {
    return String.format(Locale.ROOT, "%,d MB", (bytes + 999_999) / 1_000_000);
  }
}
