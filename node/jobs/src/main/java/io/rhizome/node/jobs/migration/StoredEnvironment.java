// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.migration;

import io.rhizome.store.DurableFiles;
import io.rhizome.store.FileTrees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Scanner;
import java.util.regex.Pattern;

/**
 * The environment variables, such as {@code HF_TOKEN}, that nodes of releases 0.1 and 0.2 put into
 * their site's job store. Ignite keeps them with the baseline, passes them to each node that joins,
 * and never erases a page. So only a rebuild removes them, and only if the whole site rebuilds at
 * once. Blocks on disk.
 */
public final class StoredEnvironment {
  /**
   * Earlier releases stored all system properties together with the environment. There are several
   * names, because the end of a page may split one.
   */
  private static final Pattern PROPERTIES =
      Pattern.compile("java[.]home|java[.]class[.]version|sun[.]boot[.]library[.]path");

  /** Ignite's files of metadata have far less than this. */
  private static final int SCANNED_BYTES = 8 << 20;

  private StoredEnvironment() {}

  /** Returns whether Ignite's directory has the variables, and must be rebuilt. */
  public static boolean isIn(Path store) throws IOException {
    for (Path folder : metastoragesOf(store)) {
      for (Path file : list(folder, "*.bin")) {
        if (hasProperties(file)) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean hasProperties(Path file) throws IOException {
    try (Scanner pages = new Scanner(file, StandardCharsets.ISO_8859_1)) {
      // The horizon bounds the scanner's buffer.
      return pages.findWithinHorizon(PROPERTIES, SCANNED_BYTES) != null;
    }
  }

  /**
   * Deletes the variables in the stores that were set aside in a node's directory of jobs. An
   * exported store goes as a whole, once its results are imported. A damaged one keeps its results.
   */
  public static void deleteFromStoresAside(Path jobs) throws IOException {
    for (Path store : list(jobs, "ignite-aside-*[0-9]")) {
      if (list(jobs, "carried-*[0-9]").isEmpty() && isIn(store)) {
        deleteFrom(store);
        FileTrees.delete(store);
      }
    }
    for (Path store : list(jobs, "ignite-damaged-*[0-9]")) {
      if (isIn(store)) {
        deleteFrom(store);
      }
    }
  }

  /** Deletes last what {@link #isIn} finds, so that the next start completes the work. */
  private static void deleteFrom(Path store) throws IOException {
    Path log = store.resolve("wal");
    FileTrees.delete(log);
    DurableFiles.forceDirectory(log);
    for (Path folder : metastoragesOf(store)) {
      for (Path file : list(folder, "*.bin")) {
        if (!hasProperties(file)) {
          DurableFiles.delete(file);
        }
      }
    }
    for (Path folder : metastoragesOf(store)) {
      FileTrees.delete(folder);
    }
  }

  private static List<Path> metastoragesOf(Path store) throws IOException {
    return list(store.resolve("db"), "*").stream()
        .map(node -> node.resolve("metastorage"))
        .filter(Files::isDirectory)
        .toList();
  }

  private static List<Path> list(Path folder, String glob) throws IOException {
    List<Path> found = new ArrayList<>();
    if (!Files.notExists(folder)) {
      try (var entries = Files.newDirectoryStream(folder, glob)) {
        entries.forEach(found::add);
      }
    }
    return found;
  }
}
