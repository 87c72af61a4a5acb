// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.state;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A directory with state files. It shares its seal, its reserve and its faults with those that
 * {@link #in} returns. Thread-safe. Methods block unless they say otherwise.
 */
public final class StateDirectory {
  private final StateDisk disk;
  private final Path path;

  private StateDirectory(StateDisk disk, Path path) {
    this.disk = disk;
    this.path = path;
  }

  /**
   * Opens a directory that no other process writes to. The first write creates it.
   *
   * @param warnings receives a sentence about each repair, loss and failing disk
   */
  public static StateDirectory open(Path path, Seal seal, Consumer<String> warnings) {
    return new StateDirectory(new StateDisk(path, seal, true, warnings), path);
  }

  /** Opens a directory that has no seal, and whose repairs nobody is told of. */
  public static StateDirectory open(Path path) {
    return open(path, Seal.PLAIN, warning -> {});
  }

  /** Opens a directory that a running node may own. Reads repair nothing and move nothing. */
  public static StateDirectory inspect(Path path, Seal seal) {
    return new StateDirectory(new StateDisk(path, seal, false, warning -> {}), path);
  }

  /** The directory's path. Does not block. */
  public Path path() {
    return path;
  }

  /** Returns a subdirectory, without creating it. Does not block. */
  public StateDirectory in(String name) {
    return new StateDirectory(disk, path.resolve(name));
  }

  /** Returns a file of this directory, without reading it. Does not block. */
  public <T> StateFile<T> file(String name, StateFormat<T> format) {
    return new StateFile<>(disk, path.resolve(name), format);
  }

  /** Lists the files of this directory of which a copy exists, by their names. */
  public SortedSet<String> names() throws IOException {
    SortedSet<String> names = new TreeSet<>();
    if (Files.isDirectory(path)) {
      try (Stream<Path> entries = Files.list(path)) {
        entries
            .map(entry -> CheckedCopy.isNameOfOne(entry) ? CheckedCopy.plainOf(entry) : entry)
            .forEach(file -> names.add(String.valueOf(file.getFileName())));
      }
    }
    return names;
  }

  /** Lists the checked copies of all files that share this directory's reserve. */
  public List<Path> checkedCopies() throws IOException {
    return disk.checkedCopies();
  }

  /**
   * Takes a reserve of disk space, from which files are written while the disk is full.
   *
   * @param retryDue is called whenever {@link #retry} should be called soon; must not block
   */
  public void maintain(Runnable retryDue) {
    disk.maintain(retryDue);
  }

  /**
   * Writes the values that wait in memory, fills the reserve, and tests whether the disk works
   * again.
   */
  public void retry() {
    disk.retry();
  }

  /** Throws if the disk is read-only. A full disk passes, so that it can be freed. */
  public void requireWritable() throws IOException {
    disk.probe(new byte[0]);
  }

  /** The error that keeps state from the disk, until a {@link #retry} succeeds. Does not block. */
  public Optional<IOException> failure() {
    return disk.failure();
  }

  /** The files that an operator must bring back. Blocks only if there are any. */
  public List<LostFile> lostFiles() {
    return disk.lostFiles();
  }

  /**
   * Lists both copies of each secret file whose checked copy is not sealed, the plain copy first.
   */
  public List<Path> unsealedSecrets() throws IOException {
    List<Path> files = new ArrayList<>();
    for (Path copy : checkedCopies()) {
      try (InputStream in = Files.newInputStream(copy)) {
        if (CheckedCopy.parse(in.readNBytes(CheckedCopy.MAX_HEADER_BYTES))
            .filter(header -> header.secret)
            .isPresent()) {
          files.addAll(List.of(CheckedCopy.plainOf(copy), copy));
        }
      }
    }
    return files;
  }
}
