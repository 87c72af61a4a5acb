// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.node.base.config.ConfigReport;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Options that select a configuration: a file, overridden by the environment and by flags. */
final class ConfigFile {
  @Parameters(
      arity = "0..1",
      paramLabel = "DIR|FILE",
      description = "A rhizome.yaml, or its directory (default: the current directory).")
  @Nullable Path path;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description = "Override any key of the file, as in --set mesh.port=7710.")
  Map<String, String> set = new TreeMap<>();

  ConfigReport read() throws IOException {
    Path given = path == null ? Path.of("") : path;
    Path file = path == null || Files.isDirectory(given) ? given.resolve(NodeConfig.FILE) : given;
    return ConfigReport.read(existing(file), System.getenv(), new TreeMap<>(set));
  }

  /** Returns the file, or throws if it does not exist. */
  static Path existing(Path file) {
    if (!Files.exists(file)) {
      throw new ConfigException(
          file + ": no such file; `rhizome mesh init --nodes 1 DIR` writes one to start from");
    }
    return file;
  }
}
