// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.servers;

import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;

/**
 * The rule for links among a model's labels, settings and weights. Without it, a link in a
 * stranger's folder could make a push send one of the user's own files to every node.
 */
public final class LinkedFiles {
  private LinkedFiles() {}

  /**
   * Throws {@link ConfigException} if one of a folder's files really lies elsewhere.
   *
   * @param home the whole model's folder, into which links may lead too
   * @param names the files; those that do not exist are skipped
   */
  public static void requireInside(Path home, Path folder, Collection<String> names)
      throws IOException {
    for (Path file : names.stream().map(folder::resolve).filter(Files::exists).toList()) {
      Path target = file.toRealPath();
      if (!target.startsWith(folder.toRealPath())
          && !target.startsWith(home.toRealPath())
          && !isBlobOfHubCache(folder.toRealPath(), target)) {
        throw new ConfigException(
            "%s is a link to %s, outside the model's folder; if nodes should get that file, replace the link by a copy"
                .formatted(file, target));
      }
    }
  }

  /**
   * Hugging Face's cache links a snapshot's files to the blobs of its repository, or shared ones.
   */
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
