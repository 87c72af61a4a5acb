// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.config;

import io.rhizome.store.platform.ReadOnlyDisk;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * An exclusive lock on a data directory. The kernel releases it when the process ends, so kill -9
 * leaves no stale lock.
 */
public final class DirectoryLock implements AutoCloseable {
  public static final String FILE = ".lock";
  private static final int MAX_PID_BYTES = 32;

  /** Null on a read-only disk that has no lock file. */
  private final @Nullable FileChannel channel;

  private DirectoryLock(@Nullable FileChannel channel) {
    this.channel = channel;
  }

  /**
   * Creates the directory if needed and locks it; throws {@link ConfigException} if it is in use.
   */
  public static DirectoryLock acquire(Path directory) throws IOException {
    Files.createDirectories(directory);
    Path file = directory.resolve(FILE);
    FileChannel channel;
    try {
      channel =
          FileChannel.open(
              file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
    } catch (FileSystemException e) {
      if (!ReadOnlyDisk.isCauseOf(e)) {
        throw e;
      }
      // A shared lock needs no write, and still excludes every process that can write.
      return new DirectoryLock(
          Files.exists(file) ? lock(directory, FileChannel.open(file), true) : null);
    }
    DirectoryLock lock = new DirectoryLock(lock(directory, channel, false));
    noteProcess(channel);
    return lock;
  }

  /** Locks the channel, or closes it. */
  private static FileChannel lock(Path directory, FileChannel channel, boolean shared)
      throws IOException {
    try {
      if (tryLock(channel, shared) == null) {
        throw new ConfigException(
            directory
                + " is in use by another node (process "
                + holder(channel)
                + "); if that is the node you want, it runs already. Otherwise stop it first, or give this one a directory of its own");
      }
      return channel;
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  private static void noteProcess(FileChannel channel) {
    byte[] pid = Long.toString(ProcessHandle.current().pid()).getBytes(StandardCharsets.US_ASCII);
    try {
      channel.write(ByteBuffer.wrap(pid), 0);
      channel.truncate(pid.length);
    } catch (IOException e) {
      // The disk is full. The number only serves the message above.
    }
  }

  /** Returns whether a node runs in the directory. Call it from another process than the node's. */
  public static boolean isHeld(Path directory) throws IOException {
    if (!Files.exists(directory.resolve(FILE))) {
      return false;
    }
    try (FileChannel channel =
        FileChannel.open(directory.resolve(FILE), StandardOpenOption.WRITE)) {
      return tryLock(channel, false) == null;
    } catch (FileSystemException e) {
      if (!ReadOnlyDisk.isCauseOf(e)) {
        throw e;
      }
      // This finds a node that started before the disk turned read-only.
      try (FileChannel channel = FileChannel.open(directory.resolve(FILE))) {
        return tryLock(channel, true) == null;
      }
    }
  }

  /** Returns the id of the last process that took the lock, as that process knew it. */
  public static OptionalLong lastHolder(Path directory) throws IOException {
    try (FileChannel channel = FileChannel.open(directory.resolve(FILE))) {
      return OptionalLong.of(Long.parseLong(holder(channel)));
    } catch (NumberFormatException unknown) {
      return OptionalLong.empty();
    }
  }

  private static @Nullable FileLock tryLock(FileChannel channel, boolean shared)
      throws IOException {
    try {
      // The lock lies behind the process id, because Windows lets nobody else read locked bytes.
      return channel.tryLock(MAX_PID_BYTES, 1, shared);
    } catch (OverlappingFileLockException e) {
      // A lock held by this process also means that the directory is in use.
      return null;
    }
  }

  private static String holder(FileChannel channel) throws IOException {
    ByteBuffer pid = ByteBuffer.allocate(MAX_PID_BYTES);
    int read = channel.read(pid, 0);
    return read <= 0 ? "unknown" : new String(pid.array(), 0, read, StandardCharsets.US_ASCII);
  }

  @Override
  public void close() throws IOException {
    if (channel != null) {
      channel.close();
    }
  }
}
