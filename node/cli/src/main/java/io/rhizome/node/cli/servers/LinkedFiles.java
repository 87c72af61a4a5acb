// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.servers;

import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * The rule for links among a model's labels, settings and weights. Without it, a link in a
 * stranger's folder could make a push send one of the user's own files to every node.
 */
public final class LinkedFiles {
  private LinkedFiles() {}

  /** Throws {@link ConfigException} if {@link #describeOutside} finds a file. */
  public static void requireInside(Path home, Path folder, Collection<String> names)
      throws IOException {
    requireNone(describeOutside(home, folder, names));
  }

  /** Throws {@link ConfigException} with the first of these descriptions, if there is one. */
  public static void requireNone(List<String> links) {
    if (!links.isEmpty()) {
      throw new ConfigException(
          links.get(0) + "; if nodes should get that file, replace the link by a copy");
    }
  }

  /**
   * Describes each of a folder's files that really lies elsewhere.
   *
   * @param home the whole model's folder, into which links may lead too
   * @param names the files; those that do not exist are skipped
   */
  public static List<String> describeOutside(Path home, Path folder, Collection<String> names)
      throws IOException {
    List<String> links = new ArrayList<>();
    for (Path file : names.stream().map(folder::resolve).filter(Files::exists).toList()) {
      Path target = file.toRealPath();
      if (!target.startsWith(folder.toRealPath())
          && !target.startsWith(home.toRealPath())
          && !isBlobOfHubCache(folder.toRealPath(), target)) {
        links.add("%s is a link to %s, outside the model's folder".formatted(file, target));
      }
    }
    return links;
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
