// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import io.rhizome.client.calls.NodeAddress;
import io.rhizome.node.keys.SecretFile;
import io.rhizome.store.DurableFiles;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The pairing that {@code connect CODE} keeps for a later plain {@code connect}, in a file with a
 * line for each.
 *
 * @param entry the node that made the code, with its pinned id
 */
public record SavedPairing(NodeAddress entry, String apiKey) {
  private static final String REMEDY =
      "run `rhizome pair` on a machine of the mesh, and then here: `rhizome connect CODE`";

  public static SavedPairing read(Path directory) throws IOException {
    Path file = directory.resolve(ConnectState.PAIRING);
    if (!Files.exists(file)) {
      throw new ConfigException(
          "this machine is not paired; " + REMEDY + ". Or give a node's ADDRESS and an API key");
    }
    List<String> lines = SecretFile.read(file).lines().toList();
    if (lines.size() != 2 || !lines.get(0).contains("://") || !lines.get(1).matches("[!-~]+")) {
      throw new ConfigException(file + " is damaged; " + REMEDY);
    }
    return new SavedPairing(NodeAddress.parse(lines.get(0)), lines.get(1));
  }

  public void write(Path directory) throws IOException {
    DurableFiles.replacePrivate(
        directory.resolve(ConnectState.PAIRING), entry + "\n" + apiKey + "\n");
  }

  /** Omits the key, so the result is safe to log. */
  @Override
  public String toString() {
    return entry.toString();
  }
}
