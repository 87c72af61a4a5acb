// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.sealing.NodeSealing;
import io.rhizome.store.DurableFiles;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The nodes that this machine has outside the {@link UserMesh}. A plain {@code rhizome up} looks
 * for them, so that it founds no second mesh by mistake. Other commands look for their owner's key.
 *
 * @param services the parent of the directories that the unit {@code rhizome@.service} runs
 */
public record OtherNodes(UserMesh mesh, Path services, Map<String, String> environment) {
  /** The usual value of {@link #services}. */
  public static final Path SERVICES = Path.of("/var/lib/rhizome");

  /** Ends the name of the directory of a node that has left. */
  public static final String LEFT_SUFFIX = ".left";

  private static final Pattern INSTANCE = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_.-]{0,63}");

  public static OtherNodes ofThisUser() {
    return new OtherNodes(UserMesh.ofThisUser(), SERVICES, System.getenv());
  }

  private Path record() {
    return mesh.directory().resolveSibling("joined");
  }

  /** Records the directory of a node that has joined with a token. The last one counts. */
  public void remember(Path directory) {
    try {
      Files.createDirectories(record().resolveSibling(""));
      DurableFiles.replacePrivate(record(), directory.toAbsolutePath().normalize() + "\n");
    } catch (IOException e) {
      // A plain `up` could not found a mesh in that place either, as in a container without a home.
    }
  }

  /** Returns the settings of the node that has joined with a token, if it still exists. */
  public Optional<Path> joined() {
    return remembered().map(directory -> directory.resolve(NodeConfig.FILE)).filter(Files::exists);
  }

  /**
   * Returns the settings of the node that this user owns: that of the current directory, of a plain
   * {@code rhizome up}, of the last join, or of a service.
   */
  Optional<Path> owned() {
    return Stream.of(Path.of(NodeConfig.FILE), mesh.settings())
        .filter(Files::exists)
        .findFirst()
        .or(this::joined)
        .or(() ->
            service()
                .map(directory -> directory.resolve(NodeConfig.FILE))
                .filter(Files::isReadable));
  }

  /** Returns the key of the node that this user owns, if there is one. */
  Optional<Identity> loadOwnerKey() throws IOException {
    Optional<Path> settings = owned();
    if (settings.isEmpty()) {
      return Optional.empty();
    }
    NodeConfig config = NodeConfig.load(settings.get(), environment, new TreeMap<>());
    return Optional.of(
        Identity.load(
            config.data().resolve("identity/node.key"), NodeSealing.key(config, environment)));
  }

  private Optional<Path> remembered() {
    try {
      return Optional.of(Path.of(Files.readString(record()).strip())).filter(Path::isAbsolute);
    } catch (IOException | InvalidPathException e) {
      return Optional.empty();
    }
  }

  /**
   * Fails if a service has a node here, or the user who called {@code sudo}, or if this machine is
   * paired as a client.
   */
  public void requireNone() {
    if (Files.exists(ConnectState.directory(environment).resolve(ConnectState.PAIRING))) {
      throw new ConfigException(
          "this machine is paired with a mesh, as a client; start that with `rhizome connect`, make it a node with `rhizome join CODE`, or found a second mesh with `rhizome up --new-mesh`");
    }
    Optional<Path> service = service();
    if (service.isPresent()) {
      throw refusal(
          service.get(),
          "start it with `sudo systemctl start rhizome@%s`".formatted(service.get().getFileName()));
    }
    Optional<Path> ofCaller =
        Optional.ofNullable(environment.get("SUDO_USER"))
            .map(UserMesh::usualOf)
            .map(UserMesh::directory)
            .filter(Files::exists);
    if (ofCaller.isPresent()) {
      throw refusal(ofCaller.get(), "start it without sudo");
    }
  }

  /** Only the service's user may look into a node's directory. */
  public Optional<Path> service() {
    try (Stream<Path> entries = Files.list(services)) {
      return entries
          .filter(entry -> Files.isDirectory(entry) && isInstance(entry))
          .filter(entry -> !isSetAside(entry))
          .filter(entry -> !Files.notExists(entry.resolve(NodeConfig.FILE)))
          .sorted()
          .findFirst();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Returns whether a directory's name can be that of an instance. */
  public static boolean isInstance(Path directory) {
    return INSTANCE.matcher(String.valueOf(directory.getFileName())).matches();
  }

  public static boolean isSetAside(Path directory) {
    return String.valueOf(directory.getFileName()).matches(".+\\" + LEFT_SUFFIX + "(-\\d+)?");
  }

  private static ConfigException refusal(Path node, String remedy) {
    return new ConfigException(
        "this machine has a node already, in %s; %s, or found a second mesh with `rhizome up --new-mesh`"
            .formatted(node, remedy));
  }
}
