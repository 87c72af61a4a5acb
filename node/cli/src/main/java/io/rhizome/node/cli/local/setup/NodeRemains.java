// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.node.cli.access.Departure;
import io.rhizome.node.cli.options.OtherNodes;
import io.rhizome.store.platform.DirectoryEntries;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The files of a node that has left its mesh. None is deleted, because they may hold the last copy
 * of a model or key.
 *
 * @param directory where the files are now
 */
record NodeRemains(Path directory) {

  /** Renames a stopped node's directory, so that nothing starts it and its place is free. */
  static NodeRemains setAside(Path directory) {
    Path aside = directory.resolveSibling(directory.getFileName() + OtherNodes.LEFT_SUFFIX);
    for (int number = 2; Files.exists(aside, LinkOption.NOFOLLOW_LINKS); number++) {
      aside =
          directory.resolveSibling(directory.getFileName() + OtherNodes.LEFT_SUFFIX + "-" + number);
    }
    try {
      return new NodeRemains(
          DirectoryEntries.move(directory, aside, StandardCopyOption.ATOMIC_MOVE));
    } catch (IOException e) {
      // The directory is a mount point, or on a read-only disk. The description says so.
      return new NodeRemains(directory);
    }
  }

  /** Lists what stays on this machine, a line each. */
  List<String> describe(Departure.Outcome outcome, Map<String, String> environment) {
    List<String> lines = new ArrayList<>(List.of("this stays on disk, and you can delete it:"));
    lines.add(
        "  %s (%s): the node's settings, key, stored models and history"
            .formatted(directory, size(directory)));
    if (outcome != Departure.Outcome.LAST_NODE
        && Files.exists(directory.resolve(NewMeshFiles.OPERATOR_KEY))) {
      lines.add(
          "    its operator.key still controls the mesh; keep it secret, or end it with `rhizome operator rm`");
    }
    if (!OtherNodes.isSetAside(directory)) {
      lines.add(
          "    it could not be renamed, so `rhizome up` would start the node again until you empty it");
    }
    String home = environment.getOrDefault("HOME", System.getProperty("user.home"));
    Path libraries = Path.of(environment.getOrDefault("DJL_CACHE_DIR", home + "/.djl.ai"));
    if (Files.isDirectory(libraries)) {
      lines.add(
          "  %s (%s): unpacked libraries, which other programs may share"
              .formatted(libraries, size(libraries)));
    }
    lines.add("engines such as Ollama, and their models, are untouched");
    return lines;
  }

  private static String size(Path directory) {
    try (Stream<Path> files = Files.walk(directory)) {
      long bytes = files.map(Path::toFile).filter(File::isFile).mapToLong(File::length).sum();
      return ((bytes >> 20) + 1) + " MiB";
    } catch (IOException | UncheckedIOException e) {
      return "size unknown";
    }
  }
}
