// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * The rule for links among a model's files. Without it, a link in a stranger's folder could make a
 * push send one of the user's own files to every node.
 */
public final class LinkedFiles {
  private LinkedFiles() {}

  /** Throws {@link ConfigException} if a file that the user has named really lies elsewhere. */
  public static void requireInOwnFolder(Path file) throws IOException {
    requireInside(List.of(file), file.toAbsolutePath().resolveSibling(""));
  }

  /**
   * Throws {@link ConfigException} if a file really lies neither in one of the folders, nor in the
   * cache of Hugging Face that holds them. Skips files that do not exist.
   */
  public static void requireInside(Collection<Path> files, Path... folders) throws IOException {
    requireInside("the model's folder", files, folders);
  }

  /** Applies the rule to other files than a model's. The error calls the folders {@code place}. */
  public static void requireInside(String place, Collection<Path> files, Path... folders)
      throws IOException {
    List<Path> homes = new ArrayList<>();
    for (Path folder : folders) {
      homes.add(Files.exists(folder) ? folder.toRealPath() : folder);
    }
    for (Path file : files.stream().filter(Files::exists).toList()) {
      Path target = file.toRealPath();
      if (homes.stream().noneMatch(home -> target.startsWith(home) || isBlobOf(home, target))) {
        throw new ConfigException(
            "%s is a link to %s, outside %s; if nodes should get that, replace the link by a copy, or pass the real path"
                .formatted(file, target, place));
      }
    }
  }

  /**
   * Hugging Face's cache links a snapshot's files to the blobs of its repository, or shared ones.
   */
  private static boolean isBlobOf(Path folder, Path target) {
    for (Path above = folder; above != null; above = above.getParent()) {
      if (String.valueOf(above.getFileName()).matches("(models|datasets)--.*")) {
        return target.startsWith(above.resolve("blobs"))
            || target.startsWith(above.resolveSibling("blobs"));
      }
    }
    return false;
  }
}
