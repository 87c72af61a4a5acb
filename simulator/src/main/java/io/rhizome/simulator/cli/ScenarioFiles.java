// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli;

import io.rhizome.simulator.scenario.AnyScenario;
import io.rhizome.simulator.scenario.ScenarioReader;
import io.rhizome.text.TextFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Loads built-in scenarios and scenario files. */
final class ScenarioFiles {
  /** The built-in scenarios, in suggested reading order. */
  static final List<String> NAMES =
      List.of(
          "one-way-link",
          "partition",
          "churn",
          "mass-restart",
          "flapping",
          "dial-out-only",
          "lost-disks",
          "slow-nodes",
          "slow-half",
          "cold-start",
          "supermarket",
          "antagonists",
          "hot-keys",
          "replica-groups",
          "hub",
          "hierarchy",
          "mesh",
          "proxy",
          "diamond",
          "irregular-grid",
          "moving");

  private ScenarioFiles() {}

  /** Reads the scenario file if it exists, otherwise the built-in scenario of that name. */
  static AnyScenario find(String file) throws IOException {
    return ScenarioReader.read(file, text(file));
  }

  /** Returns the text that {@link #find} parses. */
  static String text(String file) throws IOException {
    Path path = Path.of(file);
    // A directory of nodes is often named "mesh", as a built-in scenario is.
    if (Files.exists(path) && !Files.isDirectory(path)) {
      return TextFiles.read(path);
    }
    if (!NAMES.contains(file)) {
      throw new IOException(
          file + ": no such file or scenario; the built-in scenarios are " + NAMES);
    }
    try (InputStream in = ScenarioFiles.class.getResourceAsStream("/scenarios/" + file + ".yaml")) {
      if (in == null) {
        throw new IOException(file + ".yaml is not in this build");
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
