// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.state;

import io.rhizome.store.DurableFiles;
import io.rhizome.store.platform.DirectoryEntries;
import io.rhizome.store.platform.FileModes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes the state files below one directory, and knows which writes the disk still owes.
 * Thread-safe.
 */
final class StateDisk {
  /** The deepest state file is {@code jobs/journal/ran}. */
  private static final int MAX_DEPTH = 4;

  private static final int LOCKS = 64;
  private static final String PROBE = ".probe";

  final Seal seal;
  private final Path root;
  private final Consumer<String> warnings;

  /** False if another process may own the directory, so that reads must repair nothing. */
  private final boolean owned;

  private final Object[] locks = Stream.generate(Object::new).limit(LOCKS).toArray();
  private final SortedMap<Path, Write> waiting = new ConcurrentSkipListMap<>();
  private final SortedMap<Path, LostFile> lost = new ConcurrentSkipListMap<>();
  private volatile @Nullable ReserveFile reserve;
  private volatile @Nullable IOException failure;
  private volatile Runnable onRetryDue = () -> {};

  /** The new content of a file. */
  static final class Write {
    final Path file;
    final StateFormat<?> format;
    final byte[] content;

    Write(Path file, StateFormat<?> format, byte[] content) {
      this.file = file;
      this.format = format;
      this.content = content;
    }
  }

  StateDisk(Path root, Seal seal, boolean owned, Consumer<String> warnings) {
    this.root = root;
    this.seal = seal;
    this.owned = owned;
    this.warnings = warnings;
  }

  /** The lock of a file. A slow write of one file seldom delays another. */
  Object lockOf(Path file) {
    return locks[Math.floorMod(String.valueOf(file.getFileName()).hashCode(), LOCKS)];
  }

  void warn(String text) {
    warnings.accept(text);
  }

  StoredCopies read(Path file) {
    return new StoredCopies(file, seal);
  }

  Optional<Write> waiting(Path file) {
    return Optional.ofNullable(waiting.get(file));
  }

  void write(Write write) throws IOException {
    synchronized (lockOf(write.file)) {
      try {
        replace(write);
      } catch (IOException e) {
        onFailure(e);
        throw e;
      }
      waiting.remove(write.file);
      lost.remove(write.file);
    }
  }

  private void replace(Write write) throws IOException {
    Seal used = write.format.secret ? seal : Seal.PLAIN;
    Map<Path, byte[]> copies = new LinkedHashMap<>();
    copies.put(
        CheckedCopy.of(write.file), used.seal(CheckedCopy.encode(write.format, write.content)));
    copies.put(write.file, used.seal(write.content));
    ReserveFile.Borrower replacing =
        () -> {
          createDirectory(write.file.toAbsolutePath().resolveSibling(""));
          DurableFiles.replacePrivate(copies);
        };
    try {
      replacing.write();
    } catch (IOException full) {
      ReserveFile held = reserve;
      if (held == null || !borrow(held, 2L * write.content.length, replacing)) {
        throw full;
      }
      onRetryDue.run();
    }
  }

  private static boolean borrow(ReserveFile reserve, long bytes, ReserveFile.Borrower borrower) {
    try {
      return reserve.lend(bytes, borrower);
    } catch (IOException e) {
      // The first failure names the file that matters.
      return false;
    }
  }

  private static void createDirectory(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      Files.createDirectories(directory);
      FileModes.set(directory, "rwx------");
      DurableFiles.forceDirectory(directory);
    }
  }

  void writeEventually(Write write) {
    if (!owned) {
      return;
    }
    synchronized (lockOf(write.file)) {
      try {
        write(write);
      } catch (IOException e) {
        waiting.put(write.file, write);
        onRetryDue.run();
      }
    }
  }

  void delete(Path file) throws IOException {
    synchronized (lockOf(file)) {
      boolean hadCopy = Files.deleteIfExists(CheckedCopy.of(file));
      if (Files.deleteIfExists(file) || hadCopy) {
        DurableFiles.forceDirectory(file);
      }
      waiting.remove(file);
      lost.remove(file);
    }
  }

  static Path asideOf(Path file) {
    return file.resolveSibling(file.getFileName() + ".unread");
  }

  /**
   * Renames the copies of a lost file, if the disk allows it. Returns what an operator should look
   * at.
   */
  Path setAside(Path file) {
    Path checked = CheckedCopy.of(file);
    Path first = Files.exists(file) ? file : checked;
    try {
      if (owned) {
        DirectoryEntries.move(first, asideOf(file), StandardCopyOption.REPLACE_EXISTING);
        first = asideOf(file);
        if (Files.exists(checked)) {
          DirectoryEntries.move(checked, asideOf(checked), StandardCopyOption.REPLACE_EXISTING);
        }
      }
    } catch (IOException e) {
      onFailure(e);
    }
    return first;
  }

  void onLost(LostFile file) {
    lost.put(file.file(), file);
  }

  List<LostFile> lostFiles() {
    lost.values().removeIf(file -> !Files.exists(file.remains()));
    return List.copyOf(lost.values());
  }

  private void onFailure(IOException cause) {
    if (failure == null) {
      warn("the disk does not take the node's state: " + cause.getMessage());
    }
    failure = cause;
    onRetryDue.run();
  }

  Optional<IOException> failure() {
    return Optional.ofNullable(failure);
  }

  void maintain(Runnable retryDue) {
    reserve = new ReserveFile(root, ReserveFile.BYTES);
    onRetryDue = retryDue;
    retry();
  }

  void retry() {
    ReserveFile held = reserve;
    try {
      for (Path file : waiting.keySet()) {
        synchronized (lockOf(file)) {
          Write write = waiting.get(file);
          if (write != null) {
            write(write);
          }
        }
      }
      if (held != null) {
        held.fill();
      }
      if (failure != null) {
        probe(new byte[1]);
        failure = null;
      }
    } catch (IOException e) {
      onFailure(e);
    }
  }

  /** Creates and deletes a file. An empty one needs no room. */
  void probe(byte[] content) throws IOException {
    Path probe = root.resolve(PROBE);
    synchronized (lockOf(probe)) {
      try {
        Files.write(probe, content);
      } finally {
        Files.deleteIfExists(probe);
      }
    }
  }

  /** Lists the checked copies below the directory, except in directories that cannot be read. */
  List<Path> checkedCopies() throws IOException {
    List<Path> found = new ArrayList<>();
    collectCheckedCopies(root, MAX_DEPTH, found);
    return found;
  }

  private static void collectCheckedCopies(Path directory, int depth, List<Path> found)
      throws IOException {
    if (depth == 0 || !Files.isDirectory(directory) || !Files.isReadable(directory)) {
      return;
    }
    try (Stream<Path> entries = Files.list(directory)) {
      for (Path entry : entries.sorted().toList()) {
        if (CheckedCopy.isNameOfOne(entry)) {
          found.add(entry);
        } else {
          collectCheckedCopies(entry, depth - 1, found);
        }
      }
    }
  }
}
