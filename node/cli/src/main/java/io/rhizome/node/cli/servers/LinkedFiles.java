// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.servers;

import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The rule for links among a model's labels and weights. Those files may hold anything, so a link
 * in a stranger's folder could make a push send one of the user's own files to every node.
 */
public final class LinkedFiles {
  private LinkedFiles() {}

  /** Throws {@link ConfigException} if a file of a model's folder really lies elsewhere. */
  public static void requireInside(Path folder, Path file) throws IOException {
    Path home = folder.toRealPath();
    Path target = file.toRealPath();
    if (!target.startsWith(home) && !isBlobOfHubCache(home, target)) {
      throw new ConfigException(
          "%s is a link to %s, outside the model's folder; if nodes should get that file, replace the link by a copy"
              .formatted(file, target));
    }
  }

  /** Hugging Face's cache links a snapshot's files to the blobs of its repository, or shared ones. */
  private static boolean isBlobOfHubCache(Path folder, Path target) {
    for (Path above = folder; above != null; above = above.getParent()) {
      if (String.valueOf(above.getFileName()).startsWith("models--")) {
        return target.startsWith(above.resolve("blobs"))
            || target.startsWith(above.resolveSibling("blobs"));
      }
    }
    return false;
  }
}
