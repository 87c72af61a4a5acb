// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import io.rhizome.node.jobs.migration.StoredEnvironment;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.FileTrees;
import io.rhizome.store.platform.DirectoryEntries;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The files of this node's store.
 *
 * <pre>
 * ignite/                Ignite's data
 * ignite/db/NAME/        the part of it that a node of this name opens
 * ignite/revision        the last {@link #revision}
 * ignite/summary         the {@link StoreSummary}; exists only while the store is closed
 * ignite-aside-MILLIS/   a store whose results were exported; the newest two are kept
 * ignite-damaged-MILLIS/ an unreadable store; only its secrets are ever deleted
 * carried-MILLIS         exported results that await import
 * carried-key-MILLIS     the same, from the store of a replaced key
 * rebuild                created by the operator to have the store replaced at the next start
 * probe                  written and deleted to test the disk
 * </pre>
 */
final class StoreFiles {
  private static final String ASIDE = "ignite-aside-";
  private static final String CARRIED = "carried-";
  private static final String CARRIED_KEY = CARRIED + "key-";
  private static final String DAMAGED = "ignite-damaged-";
  private static final int MAX_ASIDE = 2;
  private static final String REBUILD = "rebuild";
  private static final String REVISION = "revision";
  private static final String PROBE = "probe";
  private static final int PROBE_BYTES = 4096;

  private final Path directory;
  private volatile long revision;

  StoreFiles(Path directory) {
    this.directory = directory;
    this.revision = readRevision();
  }

  private long readRevision() {
    try {
      return Long.parseLong(Files.readString(ignite().resolve(REVISION)));
    } catch (IOException | NumberFormatException e) {
      return isFounded() ? 1 : 0;
    }
  }

  /**
   * Returns a number that grows with each change of the store's baseline. It is 0 without a store,
   * and 1 if it is not known. Thread-safe; does not block.
   */
  long revision() {
    return revision;
  }

  /** Records the number of changes of an active cluster's baseline. */
  void setBaselineChanges(long changes) throws IOException {
    if (revision != changes + 2) {
      revision = changes + 2;
      DurableFiles.replace(
          ignite().resolve(REVISION), Long.toString(revision).getBytes(StandardCharsets.UTF_8));
    }
  }

  Path ignite() {
    return directory.resolve("ignite");
  }

  /** Returns whether a store exists. */
  boolean isFounded() {
    return Files.isDirectory(ignite().resolve("db"));
  }

  /**
   * Returns the name under which the store was last written, unless the node's own name has a
   * store. A node gets another name with each new key.
   */
  Optional<String> formerName(String self) throws IOException {
    if (!isFounded()) {
      return Optional.empty();
    }
    try (Stream<Path> folders = Files.list(ignite().resolve("db"))) {
      List<String> names =
          folders
              .filter(folder -> Files.isDirectory(folder.resolve("metastorage")))
              .sorted(Comparator.comparingLong(folder -> -folder.toFile().lastModified()))
              .map(folder -> String.valueOf(folder.getFileName()))
              .toList();
      return names.contains(self) ? Optional.empty() : names.stream().findFirst();
    }
  }

  /**
   * Ignite does not force the files that name classes, and refuses to start if a loss of power has
   * left one empty or full of zeros. No stored value has such a class, and Ignite writes the file
   * again at its use.
   */
  void deleteEmptyClassNames() throws IOException {
    for (Path file : list(ignite().resolve("db/marshaller"), "*")) {
      byte[] name = Files.readAllBytes(file);
      if (name.length == 0 || name[0] == 0) {
        Files.delete(file);
      }
    }
  }

  /** Forces the caches' settings. Ignite does not, although it reads them before its log. */
  void forceCacheSettings(String name) throws IOException {
    for (Path cache : list(ignite().resolve("db").resolve(name), "cache*")) {
      for (Path file : list(cache, "*cache_data.dat")) {
        DurableFiles.force(file);
        DurableFiles.forceDirectory(file);
      }
      DurableFiles.forceDirectory(cache);
    }
  }

  private Path summary() {
    return ignite().resolve("summary");
  }

  /** Returns the summary of a store that was closed. */
  Optional<StoreSummary> readSummary() throws IOException {
    return Files.exists(summary())
        ? Optional.of(StoreSummary.decode(Files.readAllBytes(summary())))
        : Optional.empty();
  }

  void writeSummary(byte[] encoded) throws IOException {
    DurableFiles.replace(summary(), encoded);
  }

  /** Deletes the summary durably, so that the store opens again after a crash. */
  void deleteSummary() throws IOException {
    if (Files.deleteIfExists(summary())) {
      DurableFiles.forceDirectory(summary());
    }
  }

  /** Returns whether the operator has asked for a new store, or a migration needs one. */
  boolean needsRebuild() throws IOException {
    return Files.exists(directory.resolve(REBUILD)) || StoredEnvironment.isIn(ignite());
  }

  void clearRebuildRequest() throws IOException {
    Files.deleteIfExists(directory.resolve(REBUILD));
  }

  /** Tries a write, and returns the reason if it fails. */
  Optional<String> probe() {
    Path file = directory.resolve(PROBE);
    try {
      Files.write(file, new byte[PROBE_BYTES]);
      Files.delete(file);
      return Optional.empty();
    } catch (FileSystemException e) {
      // The full message would reveal local paths to clients.
      return Optional.of(Objects.requireNonNullElse(e.getReason(), e.getClass().getSimpleName()));
    } catch (IOException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Moves the store aside and returns its new path.
   *
   * @param exported whether its results were exported
   */
  Path setAside(long nowMillis, boolean exported) throws IOException {
    Path aside = newest(exported ? ASIDE : DAMAGED, nowMillis);
    DirectoryEntries.move(ignite(), aside);
    revision = 0;
    List<Path> all = startingWith(ASIDE);
    for (Path old : all.subList(0, Math.max(0, all.size() - MAX_ASIDE))) {
      FileTrees.delete(old);
    }
    return aside;
  }

  /** Returns the path for a new export. */
  Path newCarried(long nowMillis) throws IOException {
    return newest(CARRIED, nowMillis);
  }

  /** Returns the path for a new export from the store of a replaced key. */
  Path newCarriedOfFormerKey(long nowMillis) throws IOException {
    return newest(CARRIED_KEY, nowMillis);
  }

  static boolean isOfFormerKey(Path carried) {
    return String.valueOf(carried.getFileName()).startsWith(CARRIED_KEY);
  }

  /** Returns a name that sorts after all others, even if the clock has gone back. */
  private Path newest(String prefix, long nowMillis) throws IOException {
    long number =
        startingWith(prefix).stream().mapToLong(file -> numberOf(file) + 1).max().orElse(0);
    return directory.resolve(prefix + Math.max(number, nowMillis));
  }

  private static long numberOf(Path file) {
    return Long.parseLong(
        String.valueOf(file.getFileName()).replaceFirst(".*?([0-9]{1,18})$", "$1"));
  }

  /** Returns the exports that await import, oldest first. */
  List<Path> carried() throws IOException {
    return startingWith(CARRIED);
  }

  private List<Path> startingWith(String prefix) throws IOException {
    List<Path> found = list(directory, prefix + "*[0-9]");
    found.sort(Comparator.comparingLong(StoreFiles::numberOf));
    return found;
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
