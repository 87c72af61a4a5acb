// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Disk space that models, jobs and queues must leave free so that policy can still be written: an
 * eighth of the disk, but between 20 and 256 MiB. Thread-safe.
 */
public final class DiskReserve {
  private static final long MOST_BYTES = 256L << 20;
  private static final int SHARE = 8;

  /** A lone voter takes additions only while 16 MiB are free. */
  private static final long LEAST_BYTES = 20L << 20;

  private final FileStore disk;

  /** The reserve of a disk. */
  public DiskReserve(FileStore disk) {
    this.disk = disk;
  }

  /** The reserve of the disk that holds a directory, or that will once it is created. */
  public static DiskReserve of(Path directory) throws IOException {
    Path existing = directory.toAbsolutePath();
    while (!Files.exists(existing) && existing.getParent() != null) {
      existing = existing.getParent();
    }
    return new DiskReserve(Files.getFileStore(existing));
  }

  /** Throws {@link IOException} if writing this many bytes would use the reserve. */
  public void require(long bytes) throws IOException {
    long reserve = reservedBytes();
    long free = disk.getUsableSpace();
    if (free - bytes < reserve) {
      throw new IOException(
          "no space left: %d MiB are free, %d MiB are wanted and %d MiB are kept free for policy; delete files on this disk"
              .formatted(free >> 20, (bytes + (1 << 20) - 1) >> 20, reserve >> 20));
    }
  }

  /** The free space beyond the reserve. */
  public long spareBytes() throws IOException {
    return Math.max(0, disk.getUsableSpace() - reservedBytes());
  }

  /** The part of the reserve that may be used for a moment, if as much is freed afterwards. */
  public long lendableBytes() throws IOException {
    long reserve = reservedBytes();
    return Math.max(0, Math.min(reserve / 2, reserve - LEAST_BYTES));
  }

  private long reservedBytes() throws IOException {
    long total = disk.getTotalSpace();
    // A disk that is too small for a voter is mounted for something else.
    return Math.min(MOST_BYTES, Math.max(total / SHARE, total > LEAST_BYTES ? LEAST_BYTES : 0));
  }
}
