// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.cli.options.OtherNodes;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.platform.FileModes;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * One instance of the unit {@code rhizome@.service}. The instance's name is that of the node's
 * directory. When it starts, systemd gives that directory to the unit's user.
 */
final class SystemdService {
  static final Path NODES = OtherNodes.SERVICES;

  private final String instance;

  private SystemdService(String instance) {
    this.instance = instance;
  }

  /** Returns the service of a node's directory, or the default service if none is given. */
  static SystemdService of(@Nullable Path dir) {
    if (dir == null) {
      return new SystemdService("node");
    }
    Path whole = dir.toAbsolutePath().normalize();
    String name = String.valueOf(whole.getFileName());
    if (!NODES.equals(whole.getParent()) || !OtherNodes.isInstance(whole)) {
      throw new ConfigException(
          "--service cannot run a node in %s; leave DIR out, or give %s/NAME with a name of letters, digits and dashes"
              .formatted(dir, NODES));
    }
    return new SystemdService(name);
  }

  Path directory() {
    return NODES.resolve(instance);
  }

  String unit() {
    return "rhizome@" + instance;
  }

  /** Fails unless this process could start the service. */
  void requireAvailable() throws IOException, InterruptedException {
    if (!Files.isDirectory(SystemdUnit.BOOTED)) {
      throw new ConfigException(
          "--service needs systemd, which does not run here; give a directory and use --up");
    }
    if (!Files.isWritable(SystemdUnit.BOOTED)) {
      throw new ConfigException("--service needs root; run the command with sudo");
    }
    if (!new SystemdUnit(unit(), false).property("LoadState").equals("loaded")) {
      throw new ConfigException(
          "--service needs the unit rhizome@.service; install the Debian package, or follow the"
              + " header of systemd/rhizome@.service in the archive");
    }
  }

  /** Creates the parent of a node's directory so that the unit's user can pass through it. */
  static void createParent(Path directory) throws IOException {
    Path parent = directory.resolveSibling("");
    if (!Files.exists(parent)) {
      // Root's umask may be 077, and systemd changes only the node's own directory.
      FileModes.set(Files.createDirectories(parent), "rwxr-xr-x");
    }
  }

  /** Gives the service the proxy of this process, and returns the file that holds it. */
  Path keepProxy(Map<String, String> environment) throws IOException {
    Path file = Path.of("/etc/rhizome", instance + ".env");
    Files.createDirectories(file.resolveSibling(""));
    DurableFiles.replacePrivate(
        file, withProxy(Files.exists(file) ? Files.readString(file) : "", environment));
    return file;
  }

  /** Appends the proxy's variables to an environment file, in which a later line wins. */
  static String withProxy(String file, Map<String, String> environment) {
    StringBuilder text =
        new StringBuilder(file.isEmpty() || file.endsWith("\n") ? file : file + "\n");
    new TreeMap<>(environment)
        .forEach((name, value) -> {
          if (name.matches("(?i)(https|all|no)_proxy")) {
            text.append(name + "=\"" + value.strip().replaceAll("[\\\\\"$`]", "\\\\$0") + "\"\n");
          }
        });
    return text.toString();
  }

  /** Enables the service for every boot, starts it, and waits until its node serves. */
  void start() throws IOException, InterruptedException {
    new SystemdUnit(unit(), false).start(directory().resolve(NodeConfig.FILE), new TreeMap<>());
  }

  /** Like {@link #start}, but does not interrupt a node that runs. */
  void startUnlessRunning() throws IOException, InterruptedException {
    SystemdUnit service = new SystemdUnit(unit(), false);
    if (!service.property("SubState").equals("running")
        || !service.property("UnitFileState").equals("enabled")) {
      start();
    }
  }
}
