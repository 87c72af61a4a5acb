// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Counts, with JaCoCo, the lines of {@code node/daemon} that storms execute. */
final class DaemonCoverage {
  private static final int LINES_MISSED = 7;
  private static final int LINES_COVERED = 8;

  private final Path directory = Files.createDirectories(WorldJvm.TOOLS.resolveSibling("coverage"));

  DaemonCoverage() throws IOException {
    Files.deleteIfExists(file());
  }

  /** The file to which each storm adds. */
  Path file() {
    return directory.resolve("storms.exec");
  }

  /** Returns the share of the lines, and leaves a table of the classes beside {@link #file}. */
  double share() throws IOException, InterruptedException {
    Path table = directory.resolve("classes.csv");
    Path daemon =
        WorldJvm.distribution().stream()
            .filter(jar -> jar.getFileName().toString().startsWith("rhizome-node-daemon-"))
            .findFirst()
            .orElseThrow();
    Process report =
        new ProcessBuilder(
                WorldJvm.JAVA,
                "-jar",
                WorldJvm.TOOLS.resolve("org.jacoco.cli-nodeps.jar").toString(),
                "report",
                file().toString(),
                "--quiet",
                "--classfiles",
                daemon.toString(),
                "--csv",
                table.toString())
            .inheritIO()
            .start();
    if (report.waitFor() != 0) {
      throw new IOException("JaCoCo cannot read " + file());
    }
    List<String[]> rows =
        Files.readAllLines(table).stream()
            .skip(1)
            .map(row -> row.replaceAll("\"[^\"]*\"", "").split(",", -1))
            .toList();
    double covered = sum(rows, LINES_COVERED);
    return covered / (covered + sum(rows, LINES_MISSED));
  }

  private static long sum(List<String[]> rows, int column) {
    return rows.stream().mapToLong(row -> Long.parseLong(row[column])).sum();
  }
}
