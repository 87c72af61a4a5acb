// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sealing;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.log.LogFiles;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.policy.raft.LogCipher;
import io.rhizome.node.policy.raft.SealedLog;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.FileTrees;
import io.rhizome.store.Housekeeping;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds a node's sealing key, and seals the secrets in its directory. Blocks on disk. */
public final class NodeSealing {
  static final String NODE_KEY = "identity/node.key";

  /**
   * The node's id in the clear, for health checks that run without the sealing key. It is written
   * last, so it also shows that the first sealing was completed.
   */
  private static final String NODE_ID = "identity/node.id";

  private static final List<String> OPERATOR_FILES =
      List.of("operator.key", MeshAuthority.KEY_FILE);

  private NodeSealing() {}

  /** Loads the key that the settings name, or else systemd's credential. Changes nothing. */
  public static DiskSeal key(NodeConfig config, Map<String, String> environment) {
    return SealKeyChange.withOldKey(config.data(), configuredKey(config, environment));
  }

  private static DiskSeal configuredKey(NodeConfig config, Map<String, String> environment) {
    Path file = config.storage().sealKey();
    if (file == null) {
      return credential(Path.of(environment.getOrDefault("CREDENTIALS_DIRECTORY", "")));
    }
    if (isInside(config, file)) {
      throw new ConfigException(
          "'storage.sealKey' is "
              + file
              + ", inside the directory that it is to protect; move it to another device");
    }
    return DiskSeal.load(file);
  }

  /** Fails if the credential may be there but is out of reach: the node would stay unsealed. */
  private static DiskSeal credential(Path directory) {
    Path file = directory.resolve(DiskSeal.CREDENTIAL);
    if (!directory.isAbsolute() || Files.notExists(file, LinkOption.NOFOLLOW_LINKS)) {
      return DiskSeal.NONE;
    }
    if (!Files.isReadable(file)) {
      throw new ConfigException(
          "cannot read the systemd credential %s; in a container, run `mount --make-rshared /run` before the service starts, or set 'storage.sealKey'"
              .formatted(file));
    }
    return DiskSeal.load(file);
  }

  /**
   * Seals all secrets that are still plain, if the seal has a key. The caller holds the directory's
   * lock. Each file is replaced atomically and readers accept both forms, so the next call
   * completes one that a crash interrupted. The node's key comes first: from then on, nothing
   * starts or changes without the right sealing key. Also completes a {@link SealKeyChange}.
   */
  public static void seal(NodeConfig config, DiskSeal seal) throws IOException {
    Path data = config.data();
    requireNodeKey(data);
    if (!seal.hasKey()) {
      requireOpens(seal, data);
      return;
    }
    refuseOperatorKeys(data);
    Identity identity = Identity.loadOrCreate(data.resolve(NODE_KEY), seal);
    if (isSealed(data)
        && Files.exists(data.resolve(NODE_ID))
        && !SealKeyChange.isUnfinished(data)
        && stillPlain(config).isEmpty()) {
      // Nothing is exposed, so a full or read-only disk must not stop the start.
      Housekeeping.attempt(() -> sealAll(config, seal, identity));
    } else {
      sealAll(config, seal, identity);
    }
  }

  /**
   * Throws a {@link ConfigException} with the remedy if a member of a mesh has lost its key. A new
   * key would be another node's, which the mesh has not enrolled. Needs no sealing key.
   */
  public static void requireNodeKey(Path data) throws IOException {
    if (!Files.exists(data.resolve("policy/admissions")) || isSealed(data)) {
      return;
    }
    Path file = data.resolve(NODE_KEY);
    String remedy =
        "; restore it from a backup, or retire this node and join in a new directory: `rhizome join TOKEN DIR`";
    if (!Files.exists(file)) {
      throw new ConfigException(file + " is missing" + remedy);
    }
    try {
      var _ = Identity.parse(file.toString(), Files.readString(file, StandardCharsets.ISO_8859_1));
    } catch (ConfigException e) {
      throw new ConfigException(e.getMessage() + remedy, e);
    }
  }

  private static void sealAll(NodeConfig config, DiskSeal seal, Identity identity)
      throws IOException {
    Path data = config.data();
    for (Path file : secretFiles(config)) {
      // Replacing a file deletes its temporary file, which may come later in the list.
      if (Files.exists(file) && isPlain(file)) {
        seal.write(file.toRealPath(), Files.readAllBytes(file));
      }
    }
    FileTrees.delete(data.resolve("policy/raft.deleted"));
    if (!Files.exists(data.resolve(NODE_ID)) || SealKeyChange.isUnfinished(data)) {
      // Its lines are plain, or sealed with the old key.
      new LogFiles(data, seal).delete();
    }
    SealKeyChange.finish(data, seal);
    for (Path log : logs(data)) {
      SealedLog.seal(log, cipher(seal, log));
    }
    saveNodeId(data, identity.nodeId());
  }

  /** Stores the id of a sealed node for {@link #nodeId}. */
  public static void saveNodeId(Path data, NodeId id) throws IOException {
    DurableFiles.replacePrivate(data.resolve(NODE_ID), id + "\n");
  }

  /**
   * Lists the secrets that the next start of a sealed node would seal: those added since the last
   * start, and those that an interrupted sealing did not reach.
   */
  public static List<Path> stillPlain(NodeConfig config) throws IOException {
    List<Path> plain = new ArrayList<>();
    for (Path file : secretFiles(config)) {
      if (isPlain(file)) {
        plain.add(file);
      }
    }
    if (!Files.exists(config.data().resolve(NODE_ID))) {
      plain.addAll(logs(config.data()));
    }
    return plain;
  }

  private static boolean isPlain(Path file) throws IOException {
    return !DiskSeal.isSealed(file);
  }

  /** Lists the directories of the voter's log and of one that was set aside. */
  static List<Path> logs(Path data) {
    return Stream.of("policy/raft", "policy/raft.old")
        .map(data::resolve)
        .filter(Files::isDirectory)
        .toList();
  }

  /** Throws a {@link ConfigException} with the remedy if the seal does not open this node. */
  public static void requireOpens(DiskSeal seal, Path data) throws IOException {
    if (Files.exists(data.resolve(NODE_KEY))) {
      var _ = seal.read(data.resolve(NODE_KEY));
    }
  }

  private static void refuseOperatorKeys(Path data) {
    for (String name : OPERATOR_FILES) {
      if (Files.exists(data.resolve(name))) {
        throw new ConfigException(
            data.resolve(name)
                + " cannot be sealed, and would give a thief the whole mesh; move it off this machine");
      }
    }
  }

  /** Lists the files with secrets, including temporary ones that a crash left behind. */
  private static List<Path> secretFiles(NodeConfig config) throws IOException {
    Path data = config.data();
    List<Path> files = new ArrayList<>(List.of(data.resolve(NODE_KEY)));
    files.addAll(matching(data.resolve("identity"), ".*node\\.key.*"));
    files.addAll(StateDirectory.inspect(data, DiskSeal.NONE).unsealedSecrets());
    // The patterns also cover leftovers, and files whose checked copy is missing.
    files.addAll(matching(data.resolve("policy"), "\\.*(admissions|copy|recovering).*"));
    files.addAll(matching(data.resolve("secrets"), ".*"));
    files.addAll(matching(data, "\\.*(engines\\.json|mesh\\.key).*"));
    files.addAll(configuredKeys(config).toList());
    return files.stream().filter(file -> isInside(config, file)).distinct().toList();
  }

  private static Stream<Path> configuredKeys(NodeConfig config) {
    return Stream.concat(
        Stream.of(config.identity().meshKey()),
        Stream.of(config.apiCertificate(), config.http().certificate())
            .filter(Objects::nonNull)
            .map(NodeConfig.PemFiles::key));
  }

  /** Lists the known secrets that stay plain, because other nodes or programs may read them. */
  public static List<Path> keysOutside(NodeConfig config) {
    return Stream.concat(
            configuredKeys(config),
            OPERATOR_FILES.stream().map(config.identity().roster()::resolveSibling))
        .filter(file -> Files.exists(file) && !isInside(config, file))
        .map(Path::normalize)
        .distinct()
        .toList();
  }

  private static List<Path> matching(Path directory, String name) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.getFileName().toString().matches(name)).sorted().toList();
    }
  }

  private static boolean isInside(NodeConfig config, Path file) {
    try {
      return Files.isRegularFile(file) && file.toRealPath().startsWith(config.data().toRealPath());
    } catch (IOException e) {
      // The directory does not exist yet, so nothing is inside it.
      return false;
    }
  }

  /** Returns the cipher for the voter's log in that directory; null if the seal has no key. */
  public static @Nullable LogCipher cipherIfSealed(DiskSeal seal, Path log) {
    return seal.hasKey() ? cipher(seal, log) : null;
  }

  static LogCipher cipher(DiskSeal seal, Path log) {
    return new LogCipher() {
      @Override
      public byte[] encrypt(byte[] plain) {
        return seal.seal(plain);
      }

      @Override
      public byte[] decrypt(byte[] stored) {
        return seal.open(stored, log);
      }
    };
  }

  /** Returns whether the node of this directory needs a sealing key. */
  public static boolean isSealed(Path data) throws IOException {
    return Files.exists(data.resolve(NODE_KEY)) && !isPlain(data.resolve(NODE_KEY));
  }

  /** Reads the id of the node of this directory. Needs no sealing key. */
  public static NodeId nodeId(Path data) throws IOException {
    return isSealed(data)
        ? NodeId.parse(Files.readString(data.resolve(NODE_ID)).strip())
        : Identity.load(data.resolve(NODE_KEY)).nodeId();
  }

  /** Opens the files for a command that changes nothing, and may run beside the node. */
  public static StateDirectory inspectFiles(Path data, DiskSeal seal) throws IOException {
    // With the wrong key, every secret would look damaged.
    requireOpens(seal, data);
    return StateDirectory.inspect(data, seal);
  }
}
