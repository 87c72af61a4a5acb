// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.config;

import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;

/**
 * An exclusive lock on a data directory. The kernel releases it when the process ends, so kill -9
 * leaves no stale lock.
 */
public final class DirectoryLock implements AutoCloseable {
  public static final String FILE = ".lock";
  private static final int MAX_PID_BYTES = 32;

  private final FileChannel channel;

  private DirectoryLock(FileChannel channel) {
    this.channel = channel;
  }

  /**
   * Creates the directory if needed and locks it; throws {@link ConfigException} if it is in use.
   */
  public static DirectoryLock acquire(Path directory) throws IOException {
    Files.createDirectories(directory);
    FileChannel channel =
        FileChannel.open(
            directory.resolve(FILE),
            StandardOpenOption.CREATE,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE);
    try {
      if (tryLock(channel) == null) {
        throw new ConfigException(
            directory
                + " is in use by another node (process "
                + holder(channel)
                + "); stop that one first, or give this one a directory of its own");
      }
      String pid = Long.toString(ProcessHandle.current().pid());
      channel.truncate(0).write(ByteBuffer.wrap(pid.getBytes(StandardCharsets.US_ASCII)));
      return new DirectoryLock(channel);
    } catch (IOException | RuntimeException e) {
      channel.close();
      throw e;
    }
  }

  /** Returns whether a node runs in the directory. Call it from another process than the node's. */
  public static boolean isHeld(Path directory) throws IOException {
    if (!Files.exists(directory.resolve(FILE))) {
      return false;
    }
    try (FileChannel channel =
        FileChannel.open(directory.resolve(FILE), StandardOpenOption.WRITE)) {
      return tryLock(channel) == null;
    }
  }

  private static @Nullable FileLock tryLock(FileChannel channel) throws IOException {
    try {
      // The lock lies behind the process id, because Windows lets nobody else read locked bytes.
      return channel.tryLock(MAX_PID_BYTES, 1, false);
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
    channel.close();
  }
}
