// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Counts, with JaCoCo, the lines of the daemon's layers that storms execute. */
final class DaemonCoverage {
  private static final String DAEMON_JARS =
      "rhizome-node-(core|request|engines|pipelines|features|daemon)-.*";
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
    String jacoco = WorldJvm.TOOLS.resolve("org.jacoco.cli-nodeps.jar").toString();
    List<String> command = new ArrayList<>(List.of(WorldJvm.JAVA, "-jar", jacoco, "report"));
    command.addAll(List.of(file().toString(), "--quiet", "--csv", table.toString()));
    for (Path jar : WorldJvm.distribution()) {
      if (jar.getFileName().toString().matches(DAEMON_JARS)) {
        command.addAll(List.of("--classfiles", jar.toString()));
      }
    }
    Process report = new ProcessBuilder(command).inheritIO().start();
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
