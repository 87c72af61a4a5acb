// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

import io.rhizome.it.PortPlan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A real Ollama on loopback, with a directory of models of its own. {@code RHIZOME_REAL_ENGINES}
 * names a directory that {@code .ci/install-engines} filled.
 */
public final class OllamaServer implements AutoCloseable {
  /** The reason to print if it cannot run. */
  public static final String UNAVAILABLE = "it needs RHIZOME_REAL_ENGINES from .ci/install-engines";

  private static final Path INSTALLED =
      Path.of(System.getenv().getOrDefault("RHIZOME_REAL_ENGINES", "")).toAbsolutePath();

  private final Path directory;
  private final String name;
  private final String url;
  private @Nullable Process process;

  private OllamaServer(Path directory, String name, String url) {
    this.directory = directory;
    this.name = name;
    this.url = url;
  }

  /** Chooses the port of a server whose files lie in the directory. Does not start it. */
  public static OllamaServer in(Path directory, String name) throws IOException {
    return new OllamaServer(directory, name, "http://127.0.0.1:" + PortPlan.freeTcpPort());
  }

  public static boolean isInstalled() {
    return Files.exists(INSTALLED.resolve("smol-q8.gguf"));
  }

  public static String program() {
    return INSTALLED.resolve("ollama/bin/ollama").toString();
  }

  public String url() {
    return url;
  }

  Path models() {
    return directory.resolve("ollama-" + name);
  }

  /** Gives it the model {@code smol:135m}. */
  public void addInstalledModels() throws IOException {
    Path all = INSTALLED.resolve("models");
    try (Stream<Path> files = Files.walk(all)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Path copy = models().resolve(all.relativize(file));
        Files.createDirectories(copy.getParent());
        Files.copy(file, copy);
      }
    }
  }

  /** Starts the program, and does not wait for it. */
  public void start(String program) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(program, "serve")
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("ollama-" + name + ".log").toFile());
    builder
        .environment()
        .putAll(
            Map.of(
                "HOME",
                directory.resolve("home-" + name).toString(),
                "OLLAMA_HOST",
                url,
                "OLLAMA_MODELS",
                models().toString(),
                "OLLAMA_NO_CLOUD",
                "1",
                // A pull that turns to a public registry fails on this machine.
                "HTTPS_PROXY",
                url,
                "OLLAMA_CONTEXT_LENGTH",
                "256"));
    process = builder.start();
  }

  /** Kills it with its runners. It can be started again. */
  @Override
  public void close() {
    if (process != null) {
      List<ProcessHandle> runners = process.descendants().toList();
      process.destroyForcibly().onExit().join();
      runners.forEach(ProcessHandle::destroyForcibly);
    }
  }
}
