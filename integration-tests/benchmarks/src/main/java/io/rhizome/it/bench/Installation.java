// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.Directories;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.PortPlan;
import io.rhizome.it.ReleasedDistribution;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/**
 * A version of Rhizome as it is after unpacking, with one mesh of its own. Nobody has run {@code
 * prepare}, and its cache directory is empty. The only command so far was {@code init}, at which
 * the launcher may have begun to make its class archive. Closing it stops the nodes and removes all
 * files.
 */
public final class Installation implements AutoCloseable {
  /** The version to install. */
  public enum Version {
    /** The present build. */
    BUILD,
    /** {@link ReleasedDistribution#LAST}. */
    LAST_RELEASE
  }

  private static final String HOME = "home";

  /** The start of the name of a class archive, and of an attempt to make one. */
  private static final String ARCHIVE = "classes-";

  private static final Duration ARCHIVE_LIMIT = Duration.ofMinutes(10);

  private final Path directory;
  private final LocalMesh mesh;

  private Installation(Path directory, LocalMesh mesh) {
    this.directory = directory;
    this.mesh = mesh;
  }

  /**
   * Installs a version and creates its mesh, without starting the nodes.
   *
   * @param options further options of {@code rhizome mesh init}
   */
  public static Installation create(
      Checkout checkout, Version version, int nodes, String... options)
      throws IOException, InterruptedException {
    Path directory =
        Files.createTempDirectory(
            checkout.root().resolve("integration-tests/benchmarks/target"), "installation-");
    try {
      Path home = directory.resolve(HOME);
      switch (version) {
        case BUILD -> copyWithoutClassArchives(checkout.distribution(), home);
        case LAST_RELEASE -> {
          ReleasedDistribution last = new ReleasedDistribution(checkout);
          last.unpackInto(home);
          Directories.unpack(last.file("classes.tar.xz"), home);
        }
      }
      Path launcher = writeLauncher(directory, home);
      PortPlan ports = PortPlan.free(nodes, new Random());
      return new Installation(
          directory, LocalMesh.createWith(checkout, launcher, nodes, ports, options));
    } catch (Throwable e) {
      Directories.delete(directory);
      throw e;
    }
  }

  private static void copyWithoutClassArchives(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file :
          files.filter(each -> !each.toString().contains("/lib/" + ARCHIVE)).toList()) {
        Files.copy(file, to.resolve(from.relativize(file)), StandardCopyOption.COPY_ATTRIBUTES);
      }
    }
  }

  /** Writes a script that runs the installed launcher with a cache directory of its own. */
  private static Path writeLauncher(Path directory, Path home) throws IOException {
    String script =
        "#!/bin/sh\nXDG_CACHE_HOME='%s' exec '%s' \"$@\"\n"
            .formatted(directory.resolve("cache"), home.resolve("bin/rhizome"));
    Path launcher = Files.writeString(directory.resolve("rhizome"), script);
    return Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
  }

  /** Waits until the launcher's background process, if there is one, has made the class archive. */
  public void awaitClassArchive() {
    Awaitility.await("the class archive of " + directory)
        .atMost(ARCHIVE_LIMIT)
        .until(() -> libraryFiles(ARCHIVE + "attempt-").isEmpty());
  }

  /**
   * Drops the class archive from the page cache, so that the next process to map it pays for it.
   */
  public void evictClassArchive() throws IOException, InterruptedException {
    for (Path archive : libraryFiles(ARCHIVE)) {
      List<String> words = List.of("dd", "if=" + archive, "iflag=nocache", "count=0");
      Command.run(directory, ARCHIVE_LIMIT, words).orThrow();
    }
  }

  private List<Path> libraryFiles(String prefix) throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve(HOME).resolve("lib"))) {
      return files.filter(file -> file.getFileName().toString().startsWith(prefix)).toList();
    }
  }

  /** Returns the mesh, whose nodes run this version. */
  public LocalMesh mesh() {
    return mesh;
  }

  @Override
  public void close() {
    try {
      mesh.close();
    } finally {
      Directories.delete(directory);
    }
  }
}
