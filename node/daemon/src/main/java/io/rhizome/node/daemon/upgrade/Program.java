// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import io.rhizome.store.release.Release;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * The files that this process runs.
 *
 * @param installation the directory of the package that the machine's owner installed
 * @param running the directory of the running release, which may be the installation
 */
public record Program(Path installation, Path running) {
  /** The exit status by which a node asks its loader for another start. */
  public static final int START_AGAIN = 75;

  /** The exit status of a release on trial that does not load the models of the one before. */
  public static final int MODELS_LOST = 76;

  /** Returns the version of the program in a directory. Blocks. */
  public static String versionIn(Path home) throws IOException {
    try (Stream<Path> jars = Files.list(home.resolve("lib"))) {
      return jars.flatMap(jar -> Release.versionOfJar(String.valueOf(jar.getFileName())).stream())
          .max(Release::compareVersions)
          .orElseThrow(() ->
              new IOException(home + " has no rhizome-node-cli jar; install the package again"));
    }
  }

  /** Returns a text that differs between two installations of one version. Blocks. */
  static String buildIn(Path home) throws IOException {
    try (Stream<Path> jars = Files.list(home.resolve("lib"))) {
      return Long.toString(
          jars.map(Path::toFile)
              .filter(jar -> jar.getName().startsWith("rhizome-"))
              .mapToLong(jar -> jar.length() + jar.lastModified())
              .sum());
    }
  }

  /** True if the process can hand itself over to the loader. Blocks. */
  public boolean hasLoader() {
    return obstacle() == StageReason.NONE;
  }

  /** The script that chooses the release to start. No upgrade replaces it. */
  public Path loader() {
    return installation.resolve("bin/loader.sh");
  }

  /** The name of this machine's platform, as in the names of packages. */
  static String platform() {
    String system = System.getProperty("os.name").toLowerCase(Locale.ROOT);
    return (system.startsWith("mac") ? "macos" : system.split(" ", 2)[0])
        + "-"
        + System.getProperty("os.arch").replace("amd64", "x86_64");
  }

  /**
   * The name of the running release in the {@link ReleaseDirectory}; empty for the installed one.
   */
  String release() {
    return running.equals(installation) ? "" : String.valueOf(running.getFileName());
  }

  /** The reason why this program cannot be replaced; {@link StageReason#NONE} if it can. Blocks. */
  StageReason obstacle() {
    if (Files.exists(installation.resolve("CONTAINER"))) {
      return StageReason.CONTAINER;
    }
    return Files.isRegularFile(loader()) ? StageReason.NONE : StageReason.NO_LOADER;
  }
}
