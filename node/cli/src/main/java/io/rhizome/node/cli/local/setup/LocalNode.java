// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.base.config.DirectoryLock;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.cli.options.ConnectState;
import io.rhizome.node.cli.options.OtherNodes;
import io.rhizome.node.cli.options.UserMesh;
import io.rhizome.node.daemon.Node;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A node of this machine, as its owner starts and stops it from another process. */
final class LocalNode implements AutoCloseable {
  private static final Duration START_LIMIT = Duration.ofMinutes(1);

  /** A node forces its exit after 15 s. The rest is for a person who must stop it. */
  private static final Duration STOP_LIMIT = Duration.ofMinutes(1);

  private static final Duration DRAIN_LIMIT = Duration.ofSeconds(10);
  private static final long POLL_MILLIS = 250;

  private final UserMesh mesh = UserMesh.ofThisUser();
  private final Path settings;
  private final NodeConfig config;
  private final Consumer<String> print;

  /** The node, while this process runs it. */
  private @Nullable Node inProcess;

  private LocalNode(Path settings, Consumer<String> print) throws IOException {
    this.settings = settings.toAbsolutePath().normalize();
    this.print = print;
    config = NodeConfig.load(this.settings, System.getenv(), new TreeMap<>());
  }

  /** Finds the node of a directory, or else the one that {@code rhizome up} or a service runs. */
  static LocalNode find(@Nullable Path dir, Consumer<String> print) throws IOException {
    Path directory = dir;
    if (directory == null) {
      directory =
          Optional.of(Path.of(NodeConfig.FILE))
              .filter(Files::exists)
              .or(LocalNode::settingsOfPlainUp)
              .map(file -> file.toAbsolutePath().resolveSibling(""))
              .or(() -> Optional.of(SystemdService.of(null).directory()).filter(Files::exists))
              .orElseThrow(LocalNode::noNode);
    }
    if (Files.isDirectory(directory) && !Files.isReadable(directory)) {
      throw new ConfigException(
          directory + " belongs to another user; run: sudo rhizome leave " + directory);
    }
    if (!Files.exists(directory.resolve(NodeConfig.FILE))) {
      throw new ConfigException(
          "%s has no %s, so it is not a node's directory".formatted(directory, NodeConfig.FILE));
    }
    return new LocalNode(directory.resolve(NodeConfig.FILE), print);
  }

  private static Optional<Path> settingsOfPlainUp() {
    return Optional.of(UserMesh.ofThisUser().settings())
        .filter(Files::exists)
        .or(() -> OtherNodes.ofThisUser().joined())
        .map(file -> file.toAbsolutePath().normalize());
  }

  private static ConfigException noNode() {
    Path pairing = ConnectState.directory(System.getenv()).resolve(ConnectState.PAIRING);
    if (Files.exists(pairing)) {
      return new ConfigException(
          "this machine is only a client; stop `rhizome connect` and its service, if it has one, and delete %s. An operator ends its key with `rhizome key rm`"
              .formatted(pairing.getParent()));
    }
    return new ConfigException(
        OtherNodes.ofThisUser()
            .service()
            .map(service -> "name the node's directory, as in: sudo rhizome leave " + service)
            .orElse(
                "this user has no node on this machine; if one is in another place, name it: `rhizome leave DIR`"));
  }

  NodeConfig config() {
    return config;
  }

  private boolean isOfUserMesh() {
    return settings.equals(mesh.settings().normalize());
  }

  /** The directory with the node's files. That of the user's mesh also has the operator's keys. */
  Path directory() {
    return isOfUserMesh() ? mesh.directory() : config.data().toAbsolutePath().normalize();
  }

  /** The instance of {@code rhizome@.service} that belongs to this node's directory. */
  private Optional<SystemdUnit> systemUnit() {
    Path directory = settings.resolveSibling("");
    return SystemdService.NODES.equals(directory.getParent())
            && Files.isDirectory(SystemdUnit.BOOTED)
        ? Optional.of(new SystemdUnit(SystemdService.of(directory).unit(), false))
        : Optional.empty();
  }

  /** Starts the node unless it runs, and returns the address of its gRPC port. */
  String start() throws IOException, InterruptedException {
    if (DirectoryLock.isHeld(config.data())) {
      // The flags of a plain `up` may have chosen another port.
      Optional<String> announced = isOfUserMesh() ? mesh.runningAt() : Optional.empty();
      return announced.isPresent()
          ? announced.get()
          : HealthCommand.localAddress(config).toString();
    }
    print.accept("starting the node for a moment, so that it can tell the mesh");
    Optional<SystemdUnit> unit = systemUnit();
    if (unit.isPresent()) {
      // In this process, the node would write files that the unit's user cannot read.
      unit.get().systemctl("start", unit.get().name());
      try (NodeClient client = HealthCommand.local(config)) {
        var _ = await(START_LIMIT, () -> HealthCommand.isServing(client));
      }
    } else {
      inProcess = Node.start(config);
    }
    return HealthCommand.localAddress(config).toString();
  }

  /** Stops the node and its service, which then starts at no boot. */
  void stopForGood() throws IOException, InterruptedException {
    close();
    Optional<SystemdUnit> unit = systemUnit();
    OwnerService owner = OwnerService.ofThisUser();
    if (unit.isPresent()) {
      unit.get().systemctl("disable", "--now", unit.get().name());
      print.accept("stopped and disabled the service " + unit.get().name());
    } else if (settingsOfPlainUp().equals(Optional.of(settings)) && owner.isInstalled()) {
      owner.remove();
      print.accept("stopped and removed the service " + owner.file());
    }
    if (!DirectoryLock.isHeld(config.data())) {
      return;
    }
    Optional<ProcessHandle> process = process();
    if (process.isPresent() && process.get().destroy()) {
      print.accept("stopping the node, process " + process.get().pid());
    } else {
      print.accept("stop the node now; this command cannot signal its process");
    }
    if (!await(STOP_LIMIT, () -> !DirectoryLock.isHeld(config.data()))) {
      throw new ConfigException(
          "the node still runs in " + config.data() + "; stop it, and run the command again");
    }
  }

  /** Finds the process that holds the lock. */
  private Optional<ProcessHandle> process() throws IOException {
    OptionalLong id = DirectoryLock.lastHolder(config.data());
    return id.isPresent()
            && id.getAsLong() != ProcessHandle.current().pid()
            && mayHoldLock(id.getAsLong())
        ? ProcessHandle.of(id.getAsLong())
        : Optional.empty();
  }

  /** On Linux, a node in a container has noted an id that means another process here. */
  private boolean mayHoldLock(long process) {
    if (!Files.isDirectory(Path.of("/proc/self/fd"))) {
      return true;
    }
    Path lock = config.data().resolve(DirectoryLock.FILE);
    try (Stream<Path> open = Files.list(Path.of("/proc", Long.toString(process), "fd"))) {
      return open.anyMatch(file -> isSameFile(file, lock));
    } catch (IOException goneOrForeign) {
      return false;
    }
  }

  private static boolean isSameFile(Path one, Path other) {
    try {
      return Files.isSameFile(one, other);
    } catch (IOException closedMeanwhile) {
      return false;
    }
  }

  private interface Condition {
    boolean holds() throws IOException;
  }

  private static boolean await(Duration limit, Condition condition)
      throws IOException, InterruptedException {
    long end = System.nanoTime() + limit.toNanos();
    while (!condition.holds()) {
      if (System.nanoTime() - end > 0) {
        return false;
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
    return true;
  }

  /** Stops the node if this process runs it. */
  @Override
  public void close() {
    try (Node node = inProcess) {
      inProcess = null;
      if (node != null) {
        node.drain(DRAIN_LIMIT);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
