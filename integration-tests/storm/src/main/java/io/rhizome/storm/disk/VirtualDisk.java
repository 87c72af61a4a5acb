// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.disk;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The disk of a host: a real directory that can fill, turn read-only, and lose what was not synced.
 * The creation, renaming and deletion of a file count as synced at once.
 */
public final class VirtualDisk {
  static final long TOTAL_BYTES = 100L << 30;
  private static final long BLOCK_BYTES = 4_096;
  private static final List<VirtualDisk> ALL = new ArrayList<>();

  private final Path root;
  private final Map<Object, DiskFile> files = new HashMap<>();
  private long limitBytes = TOTAL_BYTES;
  private boolean readOnly;

  /** Creates the directory, and a disk that holds all files below it. */
  public VirtualDisk(Path root) throws IOException {
    this.root = Files.createDirectories(root.toAbsolutePath());
    ALL.add(this);
  }

  /** Returns the disk that holds a path, or null if the world has none there. */
  static @Nullable VirtualDisk of(Path path) {
    Path absolute = path.toAbsolutePath();
    for (VirtualDisk disk : ALL) {
      if (absolute.startsWith(disk.root)) {
        return disk;
      }
    }
    return null;
  }

  /** Returns the file with that key of the file system, if it was ever opened for writing. */
  static @Nullable DiskFile find(Object key) {
    for (VirtualDisk disk : ALL) {
      if (disk.files.containsKey(key)) {
        return disk.files.get(key);
      }
    }
    return null;
  }

  public Path root() {
    return root;
  }

  /** Lets another program take all free space. What the host then deletes is free again. */
  public void fill() {
    fillUpTo(0);
  }

  /** Lets another program take all free space but so many bytes. */
  public void fillUpTo(long freeBytes) {
    limitBytes = usedBytes() + freeBytes;
  }

  public void makeRoom() {
    limitBytes = TOTAL_BYTES;
  }

  public void readOnly(boolean now) {
    readOnly = now;
  }

  /**
   * Drops or tears the writes that were not synced, as a loss of power does. The host must be off.
   *
   * @return the number of files that lost something
   */
  public int loseUnsynced(Random random) throws IOException {
    int damaged = 0;
    for (Path path : list()) {
      DiskFile file = files.get(key(path));
      if (file != null && file.loseUnsynced(path, random)) {
        damaged++;
      }
    }
    return damaged;
  }

  long usableBytes() {
    return limitBytes == TOTAL_BYTES ? TOTAL_BYTES / 2 : Math.max(0, limitBytes - usedBytes());
  }

  void requireWritable(Object path) throws FileSystemException {
    if (readOnly) {
      throw new FileSystemException(path.toString(), null, "Read-only file system");
    }
  }

  /** Fails as Linux does if a file cannot be written, or cannot grow to a size. */
  void requireRoom(long size, long newSize) throws IOException {
    if (readOnly) {
      throw new IOException("Read-only file system");
    }
    if (blocks(newSize) > blocks(size) && blocks(newSize) - blocks(size) > usableBytes()) {
      throw new IOException("No space left on device");
    }
  }

  /** Returns the state of an existing file. */
  DiskFile file(Path path, boolean created) throws IOException {
    if (created) {
      forget(path);
    }
    return files.computeIfAbsent(key(path), any -> new DiskFile(this));
  }

  /**
   * Keeps a new file from inheriting the state of a deleted one. Whether it gets that file's key
   * depends on the other programs of the real machine.
   */
  static void forget(Path created) throws IOException {
    if (Files.isRegularFile(created, LinkOption.NOFOLLOW_LINKS)) {
      Object key = key(created);
      ALL.forEach(disk -> disk.files.remove(key));
    }
  }

  static Object key(Path path) throws IOException {
    return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
  }

  private long usedBytes() {
    return list().stream().mapToLong(file -> blocks(file.toFile().length())).sum();
  }

  private List<Path> list() {
    try (Stream<Path> all = Files.walk(root)) {
      return all.filter(Files::isRegularFile).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static long blocks(long bytes) {
    return (bytes + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
  }
}
