// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.store.Manifest;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Runs each GGUF model in a process of this machine's {@code llama-server}. */
public final class GgufBackend implements Backend {
  /** The server needs a thread for each request, and spare ones to answer health probes. */
  private static final int HTTP_THREADS = GgufOptions.MAX_PARALLEL + 8;

  private final LlamaProgram program;
  private final Supplier<List<Gpu>> gpus;

  public GgufBackend(LlamaProgram program, Supplier<List<Gpu>> gpus) {
    this.program = program;
    this.gpus = gpus;
  }

  @Override
  public String name() {
    return GgufOptions.ENGINE;
  }

  @Override
  public boolean isAvailable() {
    return program.find().isPresent();
  }

  @Override
  public void requireAvailable() throws InferenceException {
    if (!isAvailable()) {
      throw notInstalled();
    }
  }

  /** llama.cpp divides the layers by the free memory of the devices that it is given. */
  @Override
  public GpuUse gpuUse() {
    return GpuUse.SPREAD;
  }

  @Override
  public String gpuObstacle(Gpu gpu) {
    if (!gpu.access().llamaDevice().isEmpty()) {
      return "";
    }
    String cause =
        program.fault().isEmpty() ? "llama-server does not list this GPU" : program.fault();
    return cause + "; run `rhizome gpu setup`, or install a llama.cpp that is built for it";
  }

  @Override
  public LoadedModel load(Manifest manifest, Path directory, Device device)
      throws InferenceException {
    GgufOptions options = GgufOptions.of(manifest.parameters());
    List<String> command = new ArrayList<>();
    command.add(program.find().orElseThrow(this::notInstalled).toString());
    add(command, "--model", ModelFiles.find(manifest, directory, ".gguf"));
    add(command, "--alias", manifest.name());
    command.addAll(arguments(options, device, gpus.get(), System.getenv()));
    return LlamaSupervisor.start(
        manifest.name(), command, options.contextTokens(), options.parallel());
  }

  static List<String> arguments(
      GgufOptions options, Device device, List<Gpu> gpus, Map<String, String> environment) {
    List<String> words = new ArrayList<>(List.of("--jinja"));
    // The prompt cache would otherwise grow by 8 GiB after the load.
    add(words, "--cache-ram", 0);
    add(words, "--ctx-size", options.totalTokens());
    add(words, "--parallel", options.parallel());
    add(words, "--threads-http", HTTP_THREADS);
    if (device.isGpu()) {
      add(words, "--device", llamaDevices(device, gpus));
    } else if (!namesUnlistedDevice(environment, gpus)) {
      add(words, "--device", "none");
    }
    if (options.threads() > 0) {
      add(words, "--threads", options.threads());
    }
    if (options.embeddings()) {
      words.add(options.rerank() ? "--reranking" : "--embeddings");
      // A text must fit into one batch.
      add(words, "--batch-size", options.contextTokens());
      add(words, "--ubatch-size", options.contextTokens());
    }
    return words;
  }

  /** Leaves out a GPU that has disappeared. */
  private static String llamaDevices(Device device, List<Gpu> gpus) {
    return device.gpus().stream()
        .filter(gpu -> gpu < gpus.size())
        .map(gpu -> gpus.get(gpu).access().llamaDevice())
        .collect(Collectors.joining(","));
  }

  /** Returns whether the operator gave llama.cpp a device that the node does not know. */
  private static boolean namesUnlistedDevice(Map<String, String> environment, List<Gpu> gpus) {
    return environment.containsKey(LlamaProgram.DEVICE_VARIABLE)
        && gpus.stream().allMatch(gpu -> gpu.access().llamaDevice().isEmpty());
  }

  private static void add(List<String> words, String option, Object value) {
    words.add(option);
    words.add(value.toString());
  }

  private InferenceException notInstalled() {
    return new InferenceException(
        Code.LOCAL_FAULT,
        "GGUF models need llama-server, but "
            + program.absence()
            + "; install llama.cpp, or set 'executor.llamaServer' to the program's path");
  }
}
