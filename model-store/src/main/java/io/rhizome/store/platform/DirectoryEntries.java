// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.platform;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardOpenOption.READ;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.CopyOption;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Creates, changes and persists the names in a directory. Methods block. */
public final class DirectoryEntries {
  private static final int MAX_PAUSES = 100;
  private static final Duration PAUSE = Duration.ofMillis(20);

  private DirectoryEntries() {}

  /**
   * Does what {@link Files#move} does. Windows refuses a move while a reader or a virus scanner has
   * either file open, so there it is tried for two seconds.
   */
  public static Path move(Path source, Path target, CopyOption... options) throws IOException {
    return FileModes.isPosix(source)
        ? Files.move(source, target, options)
        : repeatWhileInUse(
            () -> Files.move(source, target, options),
            () -> LockSupport.parkNanos(PAUSE.toNanos()));
  }

  @FunctionalInterface
  interface Move {
    Path run() throws IOException;
  }

  static Path repeatWhileInUse(Move move, Runnable pause) throws IOException {
    for (int i = 0; i < MAX_PAUSES; i++) {
      try {
        return move.run();
      } catch (FileSystemException e) {
        // Java has no subclass for a sharing violation.
        if (!(e instanceof AccessDeniedException) && e.getClass() != FileSystemException.class) {
          throw e;
        }
        pause.run();
      }
    }
    return move.run();
  }

  /**
   * Forces the names in a directory to disk. Does nothing on Windows, where Java cannot open a
   * directory.
   */
  public static void force(Path directory) throws IOException {
    if (FileModes.isPosix(directory)) {
      try (FileChannel channel = FileChannel.open(directory, READ)) {
        channel.force(true);
      }
    }
  }

  /**
   * Gives a file a second name in a directory. Windows gets a hard link, because a symbolic link
   * needs a privilege there.
   */
  public static void link(Path directory, String name, Path file) throws IOException {
    Path link = directory.resolve(name);
    boolean exists = Files.exists(link, NOFOLLOW_LINKS);
    if (FileModes.isPosix(directory)) {
      Path target = directory.relativize(file);
      if (!Files.isSymbolicLink(link) || !Files.readSymbolicLink(link).equals(target)) {
        Files.deleteIfExists(link);
        Files.createSymbolicLink(link, target);
      }
    } else if (!exists || !Files.isSameFile(link, file)) {
      // A hard link keeps the old content after a damaged file was replaced.
      Files.deleteIfExists(link);
      Files.createLink(link, file);
    }
  }
}
