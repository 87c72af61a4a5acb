// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft.disk;

import io.rhizome.store.platform.DirectoryEntries;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Forces the log to disk. Atomix writes each entry to its newest segment and forces a segment when
 * it is full, so the newest is all there is to force. Thread-safe; blocks on disk.
 */
public class LogForce {
  private static final Pattern SEGMENT = Pattern.compile("policy-\\d+\\.log");

  private final LogSpace room;
  private final Path directory;
  private final VoterFailure failure;
  private Optional<Path> known = Optional.empty();
  private long forcedIndex;
  private long replacements;

  public LogForce(LogSpace room, VoterFailure failure) {
    this.room = room;
    this.directory = room.directory();
    this.failure = failure;
  }

  /** Marks the entries after the index as unforced, because they may be replaced. */
  public synchronized void replacingAfter(long index) {
    forcedIndex = Math.min(forcedIndex, index);
    replacements++;
  }

  /**
   * Returns a deferred {@link #through}. If entries are replaced before it runs, their replacements
   * do not count as forced.
   */
  public synchronized Runnable throughLater(long index) {
    long before = replacements;
    return () -> {
      checkRoom(); // On a full disk the write may have been partial.
      through(index, before);
    };
  }

  /** Forces all entries up to the index, which must have been written. */
  public synchronized void through(long index) {
    through(index, replacements);
  }

  private synchronized void through(long index, long before) {
    failure.check();
    if (index <= forcedIndex) {
      return;
    }
    try {
      force();
    } catch (IOException e) {
      failure.fail(new IOException("cannot force the log in " + directory + ": " + e, e));
      failure.check();
    }
    if (before == replacements) {
      forcedIndex = index;
    }
  }

  /** Creates a directory so that it and its parent survive a power failure. */
  public static void createDirectories(Path directory) throws IOException {
    Files.createDirectories(directory);
    Path around = directory.toAbsolutePath().getParent();
    for (int i = 0; i < 2 && around != null; i++) {
      DirectoryEntries.force(around);
      around = around.getParent();
    }
  }

  /**
   * Stops the voter if its disk is read-only, or if another entry might be written only in part.
   */
  public void checkRoom() {
    failure.check();
    try {
      room.requireForEntry();
      checkWritable();
    } catch (IOException e) {
      failure.fail(e);
      failure.check();
    }
  }

  /**
   * Throws if the disk is read-only. A leader in Atomix would refuse each write, and go on leading.
   * Permissions do not show a file system that has turned read-only after an error.
   */
  private void checkWritable() throws IOException {
    Optional<Path> newest = newest(directory);
    try {
      if (newest.isPresent()) {
        FileChannel.open(newest.get(), StandardOpenOption.WRITE).close();
      }
    } catch (NoSuchFileException e) {
      // Atomix has just deleted the segment, so the disk takes writes.
    }
  }

  /**
   * Rewrites the newest segment. After a failed fsync the kernel may mark unwritten pages as clean,
   * and a later fsync would skip them.
   */
  public static void rewriteNewest(Path directory) throws IOException {
    Optional<Path> newest = newest(directory);
    if (newest.isPresent()) {
      ForcedFile.replace(newest.get(), Files.readAllBytes(newest.get()));
    }
  }

  /** Forces the newest segment unconditionally. */
  protected void force() throws IOException {
    Optional<Path> newest = newest(directory);
    if (newest.isEmpty()) {
      return;
    }
    try (FileChannel channel = FileChannel.open(newest.get(), StandardOpenOption.WRITE)) {
      channel.force(true);
    }
    if (!newest.equals(known)) {
      DirectoryEntries.force(directory);
      known = newest;
    }
  }

  /** The segment that entries are written to. */
  static Optional<Path> newest(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> SEGMENT.matcher(file.getFileName().toString()).matches())
          .max(Comparator.comparingLong(LogForce::segment));
    } catch (UncheckedIOException e) {
      throw new IOException("cannot list " + directory + ": " + e.getMessage(), e);
    }
  }

  /** The number in {@code policy-NUMBER.log}. */
  private static long segment(Path file) {
    String name = file.getFileName().toString();
    return Long.parseLong(name.substring(name.lastIndexOf('-') + 1, name.lastIndexOf('.')));
  }
}
