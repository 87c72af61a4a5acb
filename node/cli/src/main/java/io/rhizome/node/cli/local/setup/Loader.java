// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import com.sun.jna.Library;
import com.sun.jna.Native;
import io.rhizome.node.base.config.ConfigReport;
import io.rhizome.node.base.config.DirectoryLock;
import io.rhizome.node.base.runtime.PrivateDirectory;
import io.rhizome.node.base.runtime.Version;
import io.rhizome.node.daemon.upgrade.DataStamp;
import io.rhizome.node.daemon.upgrade.Program;
import io.rhizome.node.daemon.upgrade.ReleaseDirectory;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hands this process over to {@code bin/loader.sh}, which starts the release that the node's
 * directory names. The process keeps its id, its terminal and its service.
 *
 * @param arguments start the same node again
 */
record Loader(Program program, ReleaseDirectory releases, List<String> arguments) {
  private static final Logger log = LoggerFactory.getLogger(Loader.class);
  private static final int F_SETFD = 2;
  private static final int FD_CLOEXEC = 1;

  /** The calls of the C library that Java lacks. */
  public interface Posix extends Library {
    int execv(String path, String[] arguments);

    int fcntl(int descriptor, int command, Object... value);
  }

  /**
   * Creates the loader of a node.
   *
   * @param settings the node's settings; null for the node that a plain {@code rhizome up} runs
   */
  static Loader of(Path data, @Nullable Path settings, Map<String, String> flags) {
    List<String> arguments = new ArrayList<>(List.of("up"));
    if (settings != null) {
      arguments.add("--config=" + settings);
    }
    flags.forEach((key, value) -> arguments.add("--set=" + key + "=" + value));
    Path running = OwnerService.launcher().resolveSibling("..").normalize();
    Path installation =
        Path.of(System.getenv().getOrDefault("RHIZOME_INSTALLATION", running.toString()));
    return new Loader(
        new Program(installation, running),
        new ReleaseDirectory(data.resolve(ReleaseDirectory.NAME)),
        arguments);
  }

  /** True if an upgrade has replaced this program, and the loader has not run yet. */
  boolean isDue() throws IOException {
    // A second `up` beside a running node must not count as a start of the release on trial.
    return System.getenv("RHIZOME_RELEASE") == null
        && Files.isDirectory(releases.path())
        && Files.isRegularFile(program.loader())
        && !DirectoryLock.isHeld(releases.path().resolveSibling(""))
        && releases.overrides(program.installation());
  }

  /** Refuses data that this release cannot read. */
  void requireReadableData() {
    DataStamp.inspect(releases.path().resolveSibling("")).requireReadableBy(Version.NUMBER);
  }

  /** Prepares a restart that an operator asks for. Returns the reason against it, if any. */
  Optional<String> prepareRestart(Path settings, Map<String, String> flags) {
    try {
      if (!program.hasLoader()) {
        return Optional.of(
            "this node cannot start itself, as in a container or on Windows; restart its container or service");
      }
      if (releases.hasTrial()) {
        return Optional.of(
            "this node is switching to another release; wait for `rhizome upgrade status`");
      }
      var unusedConfig =
          ConfigReport.readCopy(settings, settings, System.getenv(), new TreeMap<>(flags)).config();
      PrivateDirectory.create(releases.path());
      // As at any start, a package that the owner has installed takes over.
      var _ = releases.overrides(program.installation());
      log.info("restarting, because an operator asks for it");
      return Optional.empty();
    } catch (ConfigException e) {
      // The message quotes what the owner wrote, which could be a secret.
      return Optional.of(
          "the node would not start with its present settings; run `rhizome config check` on its machine");
    } catch (IOException e) {
      return Optional.of("the node might not start again: " + e + "; check its disk");
    }
  }

  /** Ends a process whose node has stopped for another release. */
  int startAgain(int status) throws IOException, InterruptedException {
    if (System.getenv("RHIZOME_LOADER") != null) {
      NodeStop.halt(status); // The loader is the parent, and reads the status.
    }
    return run();
  }

  /**
   * Replaces this process by the loader. If the native library for that cannot be unpacked, as on a
   * full disk, runs the loader as a child, and returns its exit status.
   */
  int run() throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(
            List.of("/bin/sh", program.loader().toString(), releases.path().toString()));
    command.addAll(arguments);
    try {
      replaceProcess(command);
    } catch (IOException | LinkageError e) {
      log.warn(
          "this process stays beside the node, because it cannot replace itself: {}", e.toString());
    }
    Process loader = new ProcessBuilder(command).inheritIO().start();
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> {
                  loader.destroy();
                  Runtime.getRuntime().halt(loader.onExit().join().exitValue());
                },
                "rhizome-stop"));
    return loader.waitFor();
  }

  private static void replaceProcess(List<String> command) throws IOException {
    Posix posix = Native.load("c", Posix.class);
    // Java leaves its files and sockets open across exec.
    try (Stream<Path> open = Files.list(Path.of("/dev/fd"))) {
      open.mapToInt(file -> Integer.parseInt(String.valueOf(file.getFileName())))
          .filter(descriptor -> descriptor > 2)
          .forEach(descriptor -> posix.fcntl(descriptor, F_SETFD, FD_CLOEXEC));
    }
    posix.execv(command.get(0), command.toArray(String[]::new));
    throw new IOException("exec failed with error " + Native.getLastError());
  }
}
