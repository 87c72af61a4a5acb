// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.node.base.config.ConfigReport;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.cli.options.OtherNodes;
import io.rhizome.node.cli.options.UserMesh;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the settings of a node on this machine, for commands that work without that node. */
public final class MachineSettings {
  private MachineSettings() {}

  /**
   * Reads the settings with which the node would start; empty if the machine has no node.
   *
   * @param path a settings file or its directory; null for the node of {@code rhizome up}
   * @param onDamaged receives a damaged file, in whose place that of the last start is read
   */
  public static Optional<ConfigReport> find(@Nullable Path path, Consumer<Path> onDamaged)
      throws IOException {
    UserMesh mesh = UserMesh.ofThisUser();
    List<Path> candidates =
        path == null
            ? Stream.concat(
                    Stream.of(Path.of(NodeConfig.FILE), mesh.settings()),
                    OtherNodes.ofThisUser().joined().stream())
                .toList()
            : List.of(Files.isDirectory(path) ? path.resolve(NodeConfig.FILE) : path);
    for (Path file : candidates) {
      Path source = intactSettings(file);
      if (!source.equals(file)) {
        onDamaged.accept(file);
      }
      if (path != null || Files.exists(source)) {
        return Optional.of(ConfigReport.readCopy(source, file, System.getenv(), new TreeMap<>()));
      }
    }
    return Optional.empty();
  }

  private static Path intactSettings(Path file) {
    try {
      return KeptFiles.intactSettings(file);
    } catch (IOException | UncheckedIOException e) {
      // Reading the file itself gives the error.
      return file;
    }
  }
}
