// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The program of the last release, as {@code integration-tests/src/test/released} keeps it.
 *
 * @param checkout the present build
 */
public record ReleasedDistribution(Checkout checkout) {
  /** The commit of release 0.6. Benchmarks compare the build with it, and real storms run it. */
  public static final String LAST = "3c4a2c8";

  private static final Duration FETCH_LIMIT = Duration.ofMinutes(2);

  /** Returns the folder of any earlier release. */
  public static Path folderOf(Checkout checkout, String commit) {
    return checkout.root().resolve("integration-tests/src/test/released/" + commit);
  }

  /** Returns a file of the last release's folder. */
  public Path file(String name) {
    return folderOf(checkout, LAST).resolve(name);
  }

  /** Puts the distribution into a new directory, and returns its launcher. */
  public Path unpackInto(Path directory) throws IOException, InterruptedException {
    Files.createDirectory(directory);
    try (DirectoryStream<Path> parts = Files.newDirectoryStream(file(""), "distribution*.tar.*")) {
      for (Path part : parts) {
        Directories.unpack(part, directory);
      }
    }
    for (String library : Files.readAllLines(file("libraries.txt"))) {
      Path jar = jar(library);
      Files.createSymbolicLink(directory.resolve("lib").resolve(jar.getFileName()), jar);
    }
    return directory.resolve("bin/rhizome");
  }

  /** The file in Maven's local repository; fetches it if the present build uses another version. */
  private Path jar(String coordinates) throws IOException, InterruptedException {
    String[] parts = coordinates.split(":", -1);
    String classifier = parts.length > 4 ? "-" + parts[4] : "";
    String repository =
        System.getProperty("maven.repository", System.getProperty("user.home") + "/.m2/repository");
    Path jar =
        Path.of(repository, parts[0].split("\\.", -1))
            .resolve(Path.of(parts[1], parts[2], parts[1] + "-" + parts[2] + classifier + ".jar"));
    if (!Files.exists(jar)) {
      String artifact = "-Dartifact=" + coordinates;
      List<String> fetch =
          List.of("mvn", "-B", "-N", "dependency:get", "-Dtransitive=false", artifact);
      Command.run(checkout.root(), FETCH_LIMIT, fetch).orThrow();
    }
    return jar;
  }
}
