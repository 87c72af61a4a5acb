// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import io.rhizome.store.platform.DirectoryEntries;
import io.rhizome.store.platform.FileModes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileAttribute;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Writes that a power cut leaves either whole or absent: a temporary file beside the target, forced
 * to disk, renamed atomically, and its directory forced too. Every error names the file. Blocks.
 *
 * <p>Threads that replace the same file take turns. The temporary file has a fixed name, so crashes
 * leave at most one for each target, which the next write removes. Processes that share a directory
 * must exclude each other, as a node and the commands that change its files do.
 */
public final class DurableFiles {
  /** The temporary files in use. Guarded by {@link #LOCK}. */
  private static final Set<Path> IN_USE = new TreeSet<>();

  private static final Lock LOCK = new ReentrantLock();
  private static final Condition RELEASED = LOCK.newCondition();

  private DurableFiles() {}

  /** Replaces {@code target} by these bytes. */
  public static void replace(Path target, byte[] content) throws IOException {
    write(target, content);
  }

  /** Replaces {@code target} by a text that only its owner can ever read. Creates its directory. */
  public static void replacePrivate(Path target, String text) throws IOException {
    replacePrivate(target, text.getBytes(StandardCharsets.UTF_8));
  }

  /** Replaces {@code target} by bytes that only its owner can ever read. Creates its directory. */
  public static void replacePrivate(Path target, byte[] content) throws IOException {
    Files.createDirectories(directoryOf(target));
    write(target, content, FileModes.ownerOnly(target));
  }

  /**
   * Replaces files of one directory by bytes that only their owner can read. If the disk does not
   * take all, none changes. A crash may leave some with their old content.
   */
  public static void replacePrivate(Map<Path, byte[]> files) throws IOException {
    writeAll(List.copyOf(files.entrySet()));
    forceDirectory(files.keySet().iterator().next());
  }

  /** Renames the files in their order, once all of them are forced. */
  private static void writeAll(List<Map.Entry<Path, byte[]>> files) throws IOException {
    if (files.isEmpty()) {
      return;
    }
    Map.Entry<Path, byte[]> last = files.get(files.size() - 1);
    Path target = last.getKey();
    withTemporary(
        target,
        temporary -> {
          fill(temporary, target, last.getValue(), FileModes.ownerOnly(target));
          writeAll(files.subList(0, files.size() - 1));
          try {
            DirectoryEntries.move(temporary, target, StandardCopyOption.ATOMIC_MOVE);
          } catch (IOException e) {
            throw cannot("rename " + temporary + " to", target, e);
          }
        });
  }

  private static void write(Path target, byte[] content, FileAttribute<?>... attributes)
      throws IOException {
    withTemporary(
        target,
        temporary -> {
          fill(temporary, target, content, attributes);
          publish(temporary, target);
        });
  }

  private static void fill(
      Path temporary, Path target, byte[] content, FileAttribute<?>... attributes)
      throws IOException {
    try (FileChannel channel = recreate(temporary, attributes)) {
      FilePieces.write(channel, ByteBuffer.wrap(content));
      channel.force(true);
    } catch (IOException e) {
      throw cannot("write", target, e);
    }
  }

  /** Fills a temporary file and renames it. */
  @FunctionalInterface
  interface Writer {
    void write(Path temporary) throws IOException;
  }

  /** Lends the target's temporary file to one writer at a time, and removes it after a failure. */
  static void withTemporary(Path target, Writer writer) throws IOException {
    Path temporary = target.resolveSibling("." + target.getFileName() + ".tmp");
    Path key = temporary.toAbsolutePath().normalize();
    acquire(key);
    try {
      writer.write(temporary);
    } catch (IOException e) {
      try {
        Files.deleteIfExists(temporary);
      } catch (IOException also) {
        e.addSuppressed(also);
      }
      throw e;
    } finally {
      release(key);
    }
  }

  private static void acquire(Path temporary) {
    LOCK.lock();
    try {
      while (!IN_USE.add(temporary)) {
        RELEASED.awaitUninterruptibly();
      }
    } finally {
      LOCK.unlock();
    }
  }

  private static void release(Path temporary) {
    LOCK.lock();
    try {
      IN_USE.remove(temporary);
      RELEASED.signalAll();
    } finally {
      LOCK.unlock();
    }
  }

  /** Creates a file anew, because a leftover of a crash would keep its permissions. */
  private static FileChannel recreate(Path file, FileAttribute<?>... attributes)
      throws IOException {
    Files.deleteIfExists(file);
    return FileChannel.open(file, EnumSet.of(CREATE_NEW, WRITE), attributes);
  }

  /** Forces a file's content to disk. */
  public static void force(Path written) throws IOException {
    try (FileChannel channel = FileChannel.open(written, WRITE)) {
      channel.force(true);
    } catch (IOException e) {
      throw cannot("write", written, e);
    }
  }

  /** Forces a complete file to disk and gives it its final name. */
  public static void forceAndRename(Path written, Path target) throws IOException {
    force(written);
    publish(written, target);
  }

  /** Gives a complete, forced file its final name. */
  static void publish(Path forced, Path target) throws IOException {
    try {
      DirectoryEntries.move(forced, target, StandardCopyOption.ATOMIC_MOVE);
      forceDirectory(target);
    } catch (IOException e) {
      throw cannot("rename " + forced + " to", target, e);
    }
  }

  /** Durably deletes a file if it exists. */
  public static void delete(Path file) throws IOException {
    if (Files.deleteIfExists(file)) {
      forceDirectory(file);
    }
  }

  static IOException cannot(String verb, Path file, IOException cause) {
    // The message of a FileSystemException repeats a path, often that of the temporary file.
    String reason =
        cause instanceof FileSystemException system && system.getReason() != null
            ? system.getReason()
            : cause.getMessage();
    return new IOException("cannot " + verb + " " + file + ": " + reason, cause);
  }

  private static Path directoryOf(Path entry) throws IOException {
    Path directory = entry.toAbsolutePath().getParent();
    if (directory == null) {
      throw new IOException("no directory holds " + entry);
    }
    return directory;
  }

  /** Forces the directory that holds a file, so that the file's name survives a crash. */
  public static void forceDirectory(Path entry) throws IOException {
    DirectoryEntries.force(directoryOf(entry));
  }
}
