// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.policy;

import io.rhizome.it.Checkout;
import io.rhizome.it.Directories;
import io.rhizome.it.NativeLibrary;
import io.rhizome.it.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * Simulates a power cut by discarding everything in a directory that was not forced to disk. A
 * preloaded library ({@code forced.c}) keeps a copy of the forced data. The code under test is
 * unmodified.
 */
final class PowerLoss {
  private static final String ADOPT = "adopt";

  private final Path library;

  private PowerLoss(Path library) {
    this.library = library;
  }

  /** Builds the library in a directory. */
  static PowerLoss prepare(Checkout checkout, Path directory)
      throws IOException, InterruptedException {
    return new PowerLoss(NativeLibrary.build(checkout, "forced", directory));
  }

  /** Tracks the forced policy data of the node from its next start. */
  void attach(NodeProcess node) throws IOException {
    Files.createDirectories(kept(node));
    Files.createFile(kept(node).resolve(ADOPT));
    node.setEnvironment("LD_PRELOAD", library.toString());
    node.setEnvironment("FORCED_UNDER", policy(node).toRealPath().toString());
    node.setEnvironment("FORCED_TO", kept(node).toString());
  }

  /** Reverts the policy directory of a stopped node to its forced state. */
  static void cut(NodeProcess node) throws IOException {
    cut(policy(node), kept(node));
  }

  /**
   * Reverts a directory to its forced state. The remaining content then counts as forced.
   *
   * @param kept the library's copy of the forced data
   */
  static void cut(Path directory, Path kept) throws IOException {
    Directories.delete(directory);
    restore(directory, kept, "d");
    Directories.delete(kept);
    Files.createDirectories(kept);
    Files.createFile(kept.resolve(ADOPT));
  }

  private static void restore(Path directory, Path kept, String name) throws IOException {
    Files.createDirectories(directory);
    Path listing = kept.resolve(name);
    if (!Files.exists(listing)) {
      return;
    }
    for (String line : Files.readAllLines(listing)) {
      String[] entry = line.split(" ", 2);
      Path target = directory.resolve(entry[1]);
      Path content = kept.resolve(entry[0]);
      if (entry[0].equals("d")) {
        restore(target, kept, name + "%" + entry[1]);
      } else if (Files.exists(content)) {
        Files.copy(content, target, StandardCopyOption.REPLACE_EXISTING);
      } else {
        Files.createFile(target);
      }
    }
  }

  private static Path policy(NodeProcess node) throws IOException {
    return Files.createDirectories(node.directory().resolve("policy"));
  }

  private static Path kept(NodeProcess node) {
    return node.directory().resolveSibling(node.name() + ".forced");
  }
}
