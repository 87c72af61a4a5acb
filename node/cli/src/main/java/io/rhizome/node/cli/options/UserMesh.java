// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import io.rhizome.node.base.config.DirectoryLock;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The mesh in the user's data directory, which {@code rhizome up} founds if it has no settings, or
 * which the machine has joined by a code.
 *
 * @param directory has the layout that {@code rhizome mesh init --nodes 1} writes; may be absent
 */
public record UserMesh(Path directory) {
  /** The name of the node's directory. */
  public static final String NODE = "node-1";

  /** The file with the process id, gRPC address and directory of the last run, a line each. */
  private static final String LAST_RUN = "last-run";

  /** Returns the mesh of the user who runs this process. */
  public static UserMesh ofThisUser() {
    return of(System.getProperty("os.name"), System.getenv(), System.getProperty("user.home"));
  }

  /** Returns the mesh of another user, if that has a home and a data directory as usual. */
  public static UserMesh usualOf(String user) {
    String system = System.getProperty("os.name");
    return of(system, Map.of(), (system.startsWith("Mac") ? "/Users/" : "/home/") + user);
  }

  /** Follows the XDG specification, or else the convention of the operating system. */
  static UserMesh of(String system, Map<String, String> environment, String accountHome) {
    Path home = absolute(environment, "HOME").orElse(Path.of(accountHome));
    Path usual;
    if (system.startsWith("Windows")) {
      usual =
          absolute(environment, "LOCALAPPDATA").orElse(Path.of(accountHome, "AppData", "Local"));
    } else {
      usual =
          home.resolve(system.startsWith("Mac") ? "Library/Application Support" : ".local/share");
    }
    return new UserMesh(
        absolute(environment, "XDG_DATA_HOME").orElse(usual).resolve("rhizome/mesh"));
  }

  private static Optional<Path> absolute(Map<String, String> environment, String variable) {
    return Optional.ofNullable(environment.get(variable)).map(Path::of).filter(Path::isAbsolute);
  }

  public Path settings() {
    return directory.resolve(NODE).resolve(NodeConfig.FILE);
  }

  public Path operatorKey() {
    return directory.resolve("operator.key");
  }

  /** Records that this process runs the node, so that later commands find its address. */
  public void announce(String address, Path data) throws IOException {
    DurableFiles.replacePrivate(
        directory.resolve(LAST_RUN),
        ProcessHandle.current().pid() + "\n" + address + "\n" + data.toAbsolutePath() + "\n");
  }

  /** Returns the gRPC address of the node, if it runs. */
  public Optional<String> runningAt() {
    try {
      List<String> lines = Files.readAllLines(directory.resolve(LAST_RUN));
      // After a reboot, another process may have the id. The lock is probed last, because the
      // probe takes it for a moment, in which no node could start.
      return lines.size() == 3
              && ProcessHandle.of(Long.parseLong(lines.get(0))).isPresent()
              && DirectoryLock.isHeld(Path.of(lines.get(2)))
          ? Optional.of(lines.get(1))
          : Optional.empty();
    } catch (IOException | IllegalArgumentException e) {
      // Most users have no such mesh. Commands then use their usual defaults.
      return Optional.empty();
    }
  }
}
