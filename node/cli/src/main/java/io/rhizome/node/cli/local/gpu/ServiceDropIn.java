// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.gpu;

import io.rhizome.store.DurableFiles;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Opens the sandbox of {@code rhizome@.service} to GPUs.
 *
 * @param nodes the parent of the directories that the unit runs
 * @param units systemd's directory for the administrator's units
 * @param dropIn this installation's {@code gpu.conf}
 */
record ServiceDropIn(Path nodes, Path units, Path dropIn) {
  static ServiceDropIn ofThisMachine() {
    String jar = ServiceDropIn.class.getProtectionDomain().getCodeSource().getLocation().toString();
    return new ServiceDropIn(
        Path.of("/var/lib/rhizome"),
        Path.of("/etc/systemd/system"),
        Path.of(URI.create(jar)).resolveSibling("../systemd/gpu.conf").normalize());
  }

  /** Installs the drop-in if a service runs the node of these libraries, and returns its unit. */
  Optional<String> install(Path libraries) throws IOException {
    Path whole = libraries.toAbsolutePath().normalize();
    if (!whole.startsWith(nodes)
        || whole.getNameCount() < nodes.getNameCount() + 2
        || !Files.exists(dropIn)
        || !Files.isDirectory(units)) {
      return Optional.empty();
    }
    String unit = "rhizome@" + whole.getName(nodes.getNameCount());
    Path directory = Files.createDirectories(units.resolve(unit + ".service.d"));
    DurableFiles.replace(directory.resolve("gpu.conf"), Files.readAllBytes(dropIn));
    return Optional.of(unit);
  }
}
