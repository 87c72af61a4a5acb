// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.gpu;

import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.executor.devices.GpuLibrary;
import io.rhizome.node.executor.local.LocalExecutor;
import io.rhizome.node.executor.trial.GpuTrial;
import io.rhizome.node.executor.trial.GpuTrial.Verdict;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tries formats on all GPUs of this machine, in this process.
 *
 * @param languageModel a GGUF file to use in place of the tiny built-in one
 */
public record MachineTrial(
    ExecutorConfig config, List<String> formats, @Nullable Path languageModel) {

  /** The result of one format on one GPU. */
  public record Line(Device device, Gpu gpu, String format, GpuTrial.Outcome outcome) {}

  /** Runs the trials, and reports each at once. Returns none on a machine without a GPU. */
  public List<Line> run(Consumer<Line> report) throws IOException, InterruptedException {
    List<Line> lines = new ArrayList<>();
    try (LocalExecutor executor = LocalExecutor.start(config, Runnable::run);
        GpuTrial trial = new GpuTrial(executor, languageModel)) {
      List<Gpu> gpus = executor.readGpus();
      for (int i = 0; i < gpus.size(); i++) {
        for (String format : formats) {
          Device device = new Device(i);
          Line line = new Line(device, gpus.get(i), format, trial.run(format, device));
          lines.add(line);
          report.accept(line);
        }
      }
    }
    return lines;
  }

  /** Prints the trials. Returns true if some passed and none failed. */
  boolean print(PrintWriter out) throws IOException, InterruptedException {
    List<Verdict> verdicts =
        run(line -> print(line, out)).stream().map(line -> line.outcome().verdict()).toList();
    boolean passed = verdicts.contains(Verdict.PASSED) && !verdicts.contains(Verdict.FAILED);
    if (verdicts.isEmpty()) {
      boolean isSetUp =
          Stream.of(GpuLibrary.values())
              .anyMatch(each -> each.find(config.gpuLibraries()).isPresent());
      out.println(
          isSetUp
              ? "the runtimes are installed, but find no GPU; they ignore software adapters such as llvmpipe"
              : "no runtime finds a GPU; `rhizome gpu setup` installs the runtimes");
    }
    if (!passed) {
      out.println(
          "a GPU needs its driver: NVIDIA's, or for others on Linux the packages mesa-vulkan-drivers"
              + " and libvulkan1, and a user in the groups render and video");
      if (GpuLibrary.OPENVINO.find(config.gpuLibraries()).isPresent()) {
        out.println(
            "OpenVINO needs the package intel-opencl-icd for a GPU, and Intel's Level Zero driver for an NPU");
      }
    }
    return passed;
  }

  private void print(Line line, PrintWriter out) {
    if (line.format().equals(formats.get(0))) {
      out.println(line.device() + " " + describe(line.gpu()));
    }
    String verdict = line.outcome().verdict().name().toLowerCase(Locale.ROOT);
    out.println("  %-8s %-8s %s".formatted(line.format(), verdict, line.outcome().text()));
    out.flush();
  }

  static String describe(Gpu gpu) {
    return gpu.name()
        + switch (gpu.kind()) {
          case DISCRETE -> gpu.totalBytes() > 0 ? ", " + (gpu.totalBytes() >> 20) + " MiB" : "";
          case INTEGRATED ->
              gpu.isAutomatic() ? ", with shared memory" : ", used only with --device";
          case SOFTWARE -> ", emulated on the CPU and used only with --device";
        };
  }
}
