// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.node.base.config.DirectoryLock;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.executor.devices.HostSystem;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.policy.sealing.NodeSealing;
import io.rhizome.node.policy.sealing.SealKeyChange;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code rhizome node seal}: seals a stopped node, as its next start would, or changes its key. */
@Command(
    name = "seal",
    description =
        "Encrypt the secrets of a stopped node with the key that 'storage.sealKey' names. It then starts only with that key.")
public final class SealCommand implements Callable<Integer> {
  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin ConfigFile file = new ConfigFile();

  @Option(
      names = "--old-key",
      paramLabel = "FILE",
      description =
          "Change the key: open the secrets with this one, such as the recovery copy. - reads standard input.")
  @Nullable Path oldKey;

  @Override
  public Integer call() throws IOException {
    NodeConfig config = file.read().config();
    DiskSeal seal = NodeSealing.key(config, System.getenv());
    if (!seal.hasKey()) {
      throw new ConfigException(
          "there is no sealing key; set 'storage.sealKey' to a file of 32 random bytes, or pass the systemd credential "
              + DiskSeal.CREDENTIAL);
    }
    if (Files.exists(config.data())) {
      if (!HostSystem.WINDOWS) {
        refuseRoot(System.getProperty("user.name"), Files.getOwner(config.data()).getName());
      }
    }
    DirectoryLock lock = DirectoryLock.acquire(config.data());
    try {
      NodeSealing.seal(
          config, oldKey == null ? seal : SealKeyChange.begin(config.data(), load(oldKey), seal));
    } finally {
      lock.close();
    }
    spec.commandLine().getOut().println("sealed " + config.data().normalize());
    PrintWriter err = spec.commandLine().getErr();
    for (Path plain : NodeSealing.keysOutside(config)) {
      err.println(
          "warning: " + plain + " is not sealed, because it lies outside the node's directory");
    }
    return 0;
  }

  private static DiskSeal load(Path oldKey) throws IOException {
    if (oldKey.toString().equals("-")) {
      return DiskSeal.load(System.in, "on standard input");
    }
    if (!Files.isReadable(oldKey)) {
      throw new ConfigException(
          "--old-key is %s, which this user cannot read; correct it, or pass the key on standard input with --old-key -"
              .formatted(oldKey));
    }
    return DiskSeal.load(oldKey);
  }

  /** Sealed files belong to the user who writes them, and only that user can read them. */
  static void refuseRoot(String user, String owner) {
    if (user.equals("root") && !owner.equals(user)) {
      throw new ConfigException(
          "the node's directory belongs to %s, who could not read what root seals; run this command as %<s, or start the node with the key"
              .formatted(owner));
    }
  }
}
