// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.state;

import io.rhizome.store.DiskReserve;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Random;

/**
 * Disk space that is held in a file, and given to state files or a voter's log while the disk is
 * full. Without it, a node could record neither a revocation nor the unload that frees the disk.
 * Thread-safe; blocks.
 */
public final class ReserveFile {
  static final String NAME = ".reserve";

  /** Takes both copies of the enrollments of some thousand nodes, or of a usual policy. */
  static final int BYTES = 1 << 20;

  /** Allows for the last block of each copy, and for its directory. */
  private static final int SLACK_BYTES = 32 << 10;

  private static final int PIECE_BYTES = 4 << 10;

  private final Path file;
  private final long fullBytes;

  /** A write that needs room. */
  @FunctionalInterface
  interface Borrower {
    void write() throws IOException;
  }

  /** Describes the reserve in a directory, without creating it. */
  public ReserveFile(Path directory, long fullBytes) {
    file = directory.resolve(NAME);
    this.fullBytes = fullBytes;
  }

  /**
   * Fills the reserve if that leaves the {@link DiskReserve} free, so it takes no released room
   * back too early.
   */
  public synchronized void fillIfSpare() {
    try {
      if (size() < fullBytes) {
        DiskReserve.of(file).require(fullBytes - size());
        fill();
      }
    } catch (IOException e) {
      // The problem disk-full reports this disk, and the caller tries again later.
    }
  }

  /** Frees the whole reserve, if the disk allows it. */
  public synchronized void delete() {
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      // A problem reports a read-only disk, and the caller tries again later.
    }
  }

  /** Frees so many bytes, or all that are left. */
  public synchronized void release(long bytes) throws IOException {
    if (size() == 0) {
      return;
    }
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.truncate(Math.max(0, channel.size() - bytes - SLACK_BYTES));
      // A journal gives the blocks away only once it has committed their release.
      channel.force(true);
    }
  }

  /** Takes as much of the reserve as the disk has. Throws if that is not all. */
  synchronized void fill() throws IOException {
    if (size() >= fullBytes) {
      return;
    }
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      // Zeros would take no room on a file system that compresses.
      Random random = new Random(channel.size());
      byte[] piece = new byte[PIECE_BYTES];
      while (channel.size() < fullBytes) {
        random.nextBytes(piece);
        channel.write(
            ByteBuffer.wrap(piece, 0, (int) Math.min(piece.length, fullBytes - channel.size())),
            channel.size());
      }
    }
  }

  /** Frees room for a write and runs it. Returns false if the reserve is too small. */
  synchronized boolean lend(long bytes, Borrower borrower) throws IOException {
    long size = size();
    if (size == 0 || bytes > size) {
      return false;
    }
    release(bytes);
    try {
      borrower.write();
    } finally {
      takeBack();
    }
    return true;
  }

  private void takeBack() {
    try {
      fill();
    } catch (IOException e) {
      // The write has kept some of the room. The next retry takes the rest.
    }
  }

  private long size() {
    return file.toFile().length();
  }
}
