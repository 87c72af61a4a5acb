// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.convert;

import io.rhizome.store.Digest;
import io.rhizome.store.FileTrees;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The Python environments that {@code uv} makes for conversions, one for each list of requirements.
 * Several commands may use the cache at once. Blocks.
 *
 * <p>The current folder may be that of an untrusted model. So uv runs in the cache, where it finds
 * no {@code uv.toml} of the model, and pip runs isolated, so that no {@code pip.py} takes its
 * place.
 */
final class CachedPythons {
  /** All three sets of packages, and one more release of scikit-learn. */
  private static final int MAX_KEPT = 4;

  private static final String UV = "uv==0.14.1";

  /** Marks a complete environment. Its time is that of the last use. */
  private static final String READY = "ready";

  private final Path cache;
  private final Programs programs;
  private final Consumer<String> report;

  CachedPythons(Path cache, Programs programs, Consumer<String> report) {
    this.cache = cache.toAbsolutePath();
    this.programs = programs;
    this.report = report;
  }

  /**
   * Returns the interpreter of an environment, and makes that if necessary; empty if it cannot.
   *
   * @param scikitLearn as in {@link PythonPackages#requirements}
   * @param own the user's interpreters, which can install {@code uv}
   */
  Optional<String> find(PythonPackages packages, String scikitLearn, List<String> own)
      throws IOException, InterruptedException {
    String requirements = packages.requirements(scikitLearn);
    Digest digest = Digest.sha256(requirements.getBytes(StandardCharsets.UTF_8));
    Path folder = cache.resolve(packages.id() + "-" + digest.toString().substring(0, 12));
    Files.createDirectories(cache);
    try (FileChannel file =
        FileChannel.open(
            cache.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      if (file.tryLock() == null) {
        report.accept("waiting for another command that installs Python packages");
        file.lock();
      }
      // The interpreter is a link, which breaks if the system's Python is replaced.
      if (!Files.exists(folder.resolve(READY)) || !Files.exists(interpreter(folder))) {
        report.accept(
            "installing %s once, into %s (%s)"
                .formatted(packages.description, folder, packages.size));
        deleteOldest();
        if (!install(folder, requirements, packages.pythonVersions(scikitLearn), own)) {
          FileTrees.delete(folder);
          return Optional.empty();
        }
      }
      Files.writeString(folder.resolve(READY), requirements);
    }
    return Optional.of(interpreter(folder).toString());
  }

  private boolean install(Path folder, String requirements, String versions, List<String> own)
      throws IOException, InterruptedException {
    String uv = findUv(own);
    FileTrees.delete(folder);
    String inCache = "--directory=" + cache;
    if (!succeeds(uv, "venv", inCache, "--no-project", "--python", versions, folder.toString())) {
      return false;
    }
    String list = Files.writeString(folder.resolve("requirements.txt"), requirements).toString();
    String python = interpreter(folder).toString();
    return succeeds(uv, "pip", "install", inCache, "--no-build", "--python", python, "-r", list);
  }

  private String findUv(List<String> own) throws IOException, InterruptedException {
    Path folder = cache.resolve("uv");
    String cached = folder.resolve("bin").resolve("uv").toString();
    for (String uv : List.of("uv", cached)) {
      if (succeeds(uv, "--version")) {
        return uv;
      }
    }
    for (String python : own) {
      if (succeeds(
          python, "-I", "-m", "pip", "install", "--upgrade", "--target", folder.toString(), UV)) {
        return cached;
      }
    }
    throw new ConfigException(
        "the conversion needs uv, which is not on the PATH and could not be installed with pip; install uv, or name a Python that has the packages with --python");
  }

  /** Leaves room for one more environment. */
  private void deleteOldest() throws IOException {
    List<Path> newestFirst;
    try (Stream<Path> folders = Files.list(cache)) {
      newestFirst =
          folders
              .filter(folder -> Files.exists(folder.resolve("pyvenv.cfg")))
              .sorted(
                  Comparator.comparingLong(
                      folder -> -folder.resolve(READY).toFile().lastModified()))
              .toList();
    }
    for (Path folder : newestFirst.stream().skip(MAX_KEPT - 1).toList()) {
      FileTrees.delete(folder);
    }
  }

  private boolean succeeds(String... command) throws IOException, InterruptedException {
    return programs.run(List.of(command), Map.of()) == 0;
  }

  private static Path interpreter(Path environment) {
    Path windows = environment.resolve("Scripts").resolve("python.exe");
    return Files.exists(windows) ? windows : environment.resolve("bin").resolve("python");
  }
}
