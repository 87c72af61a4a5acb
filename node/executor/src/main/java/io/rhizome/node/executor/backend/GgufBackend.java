// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.HostSystem;
import io.rhizome.store.Manifest;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Runs each GGUF model in a process of this machine's {@code llama-server}. */
public final class GgufBackend implements Backend {
  private static final String PROGRAM = "llama-server";

  /** The server needs a thread for each request, and spare ones to answer health probes. */
  private static final int HTTP_THREADS = GgufOptions.MAX_PARALLEL + 8;

  private final @Nullable Path configured;

  /** Uses the configured program, or else the one on the {@code PATH}. */
  public GgufBackend(@Nullable Path configured) {
    this.configured = configured;
  }

  @Override
  public String name() {
    return GgufOptions.ENGINE;
  }

  @Override
  public boolean isAvailable() {
    return findProgram().isPresent();
  }

  /** A build without CUDA rejects the device, and {@code auto} then falls back to the CPU. */
  @Override
  public String gpuObstacle() {
    return "";
  }

  @Override
  public LoadedModel load(Manifest manifest, Path directory, Device device)
      throws InferenceException {
    GgufOptions options = GgufOptions.of(manifest.parameters());
    List<String> command = new ArrayList<>();
    command.add(findProgram().orElseThrow(this::notInstalled).toString());
    add(command, "--model", ModelFiles.find(manifest, directory, ".gguf"));
    add(command, "--alias", manifest.name());
    command.addAll(arguments(options, device, System.getenv()));
    return LlamaSupervisor.start(
        manifest.name(), command, options.contextTokens(), options.parallel());
  }

  static List<String> arguments(
      GgufOptions options, Device device, Map<String, String> environment) {
    List<String> words = new ArrayList<>(List.of("--jinja"));
    // The prompt cache would otherwise grow by 8 GiB after the load.
    add(words, "--cache-ram", 0);
    add(words, "--ctx-size", options.totalTokens());
    add(words, "--parallel", options.parallel());
    add(words, "--threads-http", HTTP_THREADS);
    // With this variable, the operator names a GPU that the node does not see, such as Vulkan0.
    if (device.isGpu() || !environment.containsKey("LLAMA_ARG_DEVICE")) {
      add(words, "--device", device.isGpu() ? "CUDA" + device.gpu() : "none");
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

  private static void add(List<String> words, String option, Object value) {
    words.add(option);
    words.add(value.toString());
  }

  private Optional<Path> findProgram() {
    Stream<Path> candidates =
        configured != null
            ? Stream.of(configured.toAbsolutePath())
            : HostSystem.onPath(PROGRAM, System.getenv());
    return candidates
        .filter(path -> path.isAbsolute() && Files.isRegularFile(path) && Files.isExecutable(path))
        .findFirst();
  }

  private InferenceException notInstalled() {
    String problem =
        configured == null ? "this node has none on its PATH" : configured + " is not a program";
    return new InferenceException(
        Code.LOCAL_FAULT,
        "GGUF models need llama-server, but "
            + problem
            + "; install llama.cpp, or set 'executor.llamaServer' to the program's path");
  }
}
