// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.checks;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.storage.EncryptedDevices;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.policy.sealing.NodeSealing;
import io.rhizome.node.policy.sealing.SealKeyChange;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;

/**
 * Checks that a node's directory takes writes and has its key, and what protects it against theft.
 */
public final class StorageCheck {
  private static final String CHECK = "storage";

  private static final int TEST_BYTES = 64 << 10;

  private StorageCheck() {}

  /** Writes, syncs and deletes a file in the directory, or in the one in which it would be made. */
  public static CheckResult write(Path data) {
    Path directory = data;
    while (!Files.exists(directory) && directory.getParent() != null) {
      directory = directory.getParent();
    }
    Path file = directory.resolve(".doctor-" + ProcessHandle.current().pid() + ".tmp");
    try (FileChannel channel =
        FileChannel.open(
            file,
            StandardOpenOption.CREATE,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE)) {
      for (ByteBuffer bytes = ByteBuffer.allocate(TEST_BYTES); bytes.hasRemaining(); ) {
        channel.write(bytes);
      }
      channel.force(true);
      return CheckResult.ok(
          "write",
          "%s takes writes, and has %d MiB free"
              .formatted(directory, Files.getFileStore(directory).getUsableSpace() >> 20));
    } catch (AccessDeniedException e) {
      return CheckResult.failed(
          "write",
          "this user may not write to " + directory,
          "run this command as the node's user");
    } catch (IOException e) {
      String why = e instanceof FileSystemException named ? named.getReason() : e.getMessage();
      return CheckResult.failed(
          "write",
          directory + " takes no write: " + why,
          String.valueOf(why).contains("Read-only")
              ? "mount it writable; the kernel's log says whether errors of the disk made it read-only"
              : "free space there, as with `rhizome model gc`, or enlarge or replace the disk");
    }
  }

  public static CheckResult run(NodeConfig config, Map<String, String> environment)
      throws IOException {
    try {
      NodeSealing.requireNodeKey(config.data());
    } catch (ConfigException e) {
      return CheckResult.failed(CHECK, "the node has lost its key", String.valueOf(e.getMessage()));
    }
    DiskSeal seal;
    try {
      seal = NodeSealing.key(config, environment);
      // An absent key is no fault, because only the service sees systemd's credential.
      if (seal.hasKey()) {
        NodeSealing.requireOpens(seal, config.data());
      }
    } catch (ConfigException e) {
      return CheckResult.failed(
          CHECK, "the sealing key is unusable", String.valueOf(e.getMessage()));
    }
    boolean encrypted = EncryptedDevices.holdDataOf(config);
    String device = "; the device is " + (encrypted ? "encrypted" : "not known to be encrypted");
    if (!NodeSealing.isSealed(config.data())) {
      return CheckResult.ok(CHECK, "secrets are not sealed" + device);
    }
    if (SealKeyChange.isUnfinished(config.data())) {
      return CheckResult.warning(
          CHECK,
          "a change of the sealing key was interrupted, so the old key still opens some secrets",
          "start the node with the new key, or run `rhizome node seal` with it");
    }
    List<Path> plain = NodeSealing.stillPlain(config);
    if (!plain.isEmpty()) {
      return CheckResult.warning(
          CHECK,
          "the node is sealed, except for " + plain,
          "restart it, or run `rhizome node seal`");
    }
    Path key = config.storage().sealKey();
    if (key != null
        && !encrypted
        && Files.getFileStore(key).equals(Files.getFileStore(config.data()))) {
      return CheckResult.warning(
          CHECK,
          "secrets are sealed, but a thief of their device would also get " + key,
          "move the key to another device, or into a systemd credential that a TPM guards");
    }
    String unchecked = seal.hasKey() ? "" : ", and the node needs a key that this command lacks";
    return CheckResult.ok(CHECK, "secrets are sealed" + unchecked + device);
  }
}
