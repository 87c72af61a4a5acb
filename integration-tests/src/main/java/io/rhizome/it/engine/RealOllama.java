// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

import io.rhizome.it.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** A process of the Ollama that {@code .ci/install-engines} installed, with a home of its own. */
public final class RealOllama implements AutoCloseable {
  public static final String MODEL = "smol:135m";
  public static final String MISSING = "it needs RHIZOME_REAL_ENGINES from .ci/install-engines";

  private static final Path INSTALLED =
      Path.of(System.getenv().getOrDefault("RHIZOME_REAL_ENGINES", "")).toAbsolutePath();

  private final Path home = Files.createTempDirectory("rhizome-ollama-");
  private final Process process;

  /**
   * Starts it on loopback, without waiting.
   *
   * @param withModel whether it has {@link #MODEL}
   * @param within wraps its command, such as into a network namespace
   */
  public RealOllama(int port, boolean withModel, UnaryOperator<List<String>> within)
      throws IOException {
    Path models = home.resolve("models");
    if (withModel) {
      Path all = INSTALLED.resolve("models");
      try (Stream<Path> files = Files.walk(all)) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          Path copy = models.resolve(all.relativize(file));
          Files.createDirectories(copy.resolveSibling(""));
          Files.copy(file, copy);
        }
      }
    }
    ProcessBuilder builder =
        new ProcessBuilder(
                within.apply(List.of(INSTALLED.resolve("ollama/bin/ollama").toString(), "serve")))
            .redirectErrorStream(true)
            .redirectOutput(home.resolve("log").toFile());
    builder
        .environment()
        .putAll(
            Map.of(
                "HOME",
                home.toString(),
                "OLLAMA_HOST",
                "127.0.0.1:" + port,
                "OLLAMA_MODELS",
                models.toString(),
                "OLLAMA_NO_CLOUD",
                "1",
                "OLLAMA_CONTEXT_LENGTH",
                "256"));
    process = builder.start();
  }

  public static boolean isInstalled() {
    return Files.exists(weights());
  }

  /** The file with nearly all bytes of {@link #MODEL}. */
  public static Path weights() {
    return INSTALLED.resolve("smol-q8.gguf");
  }

  @Override
  public void close() {
    List<ProcessHandle> runners = process.descendants().toList();
    process.destroyForcibly().onExit().join();
    runners.forEach(ProcessHandle::destroyForcibly);
    Directories.delete(home);
  }
}
