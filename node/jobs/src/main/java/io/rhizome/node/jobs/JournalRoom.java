// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import io.rhizome.node.jobs.JobException.Code;
import io.rhizome.store.DiskReserve;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds what a journal takes of its disk: its jobs count, and so do files that are not jobs yet,
 * as they grow. Some of the disk is left to others. Any thread; blocks on the disk.
 */
final class JournalRoom {
  /**
   * Bytes that a job counts for beside those of its items, and that each item does: every node of
   * the site remembers each job, and each slice, until it expires, in a sixtieth of that much
   * memory.
   */
  static final long JOB_BYTES = 256 * 1024;

  static final long ITEM_BYTES = 512;

  private final long maxBytes;
  private final DiskReserve reserve;
  private final List<Path> incoming;
  private final AtomicLong jobs = new AtomicLong();

  /**
   * Room on that disk.
   *
   * @param maxBytes of all together
   * @param incoming directories of files that are not jobs yet
   */
  JournalRoom(long maxBytes, DiskReserve reserve, List<Path> incoming) {
    this.maxBytes = maxBytes;
    this.reserve = reserve;
    this.incoming = List.copyOf(incoming);
  }

  /** A job is here now. */
  void onAdded(JournalEntry entry) {
    jobs.addAndGet(counted(entry.job().items(), entry.bytes()));
  }

  /** A job is gone. */
  void onRemoved(JournalEntry entry) {
    jobs.addAndGet(-counted(entry.job().items(), entry.bytes()));
  }

  private static long counted(int items, long bytes) {
    return JOB_BYTES + items * ITEM_BYTES + bytes;
  }

  /**
   * Fails where there is no room for one more job.
   *
   * @param items how many it has, as far as that is known
   * @param bytes those of its items that are still to come
   */
  void require(int items, long bytes) throws JobException {
    long wanted;
    try {
      reserve.require(bytes);
      wanted = jobs.get() + counted(items, bytes) + incomingBytes();
    } catch (IOException e) {
      throw JobAcceptor.full(e);
    }
    if (wanted > maxBytes) {
      throw new JobException(
          Code.FULL,
          "jobs: with this one they count for %d bytes here, and may for %d (jobs.maxBytes); %s"
              .formatted(wanted, maxBytes, "put more items into each, or have them expire sooner"));
    }
  }

  /** Says why no job goes on here, as answers need room; empty while there is some. */
  Optional<String> objection() {
    try {
      reserve.require(0);
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of("this node's disk: " + e.getMessage());
    }
  }

  /** Bytes of files that are not jobs yet. */
  long incomingBytes() throws IOException {
    long bytes = 0;
    for (Path directory : incoming) {
      for (Path file : Journal.children(directory)) {
        try {
          bytes += Files.size(file);
        } catch (NoSuchFileException e) {
          // The file became a job.
        }
      }
    }
    return bytes;
  }

  /** A job that comes in, of which each 64 KiB are let in by itself: several may come at once. */
  final class Growth {
    private static final int STEP_BYTES = 64 * 1024;

    private long unchecked;

    /** Fails where there is no room for so many more bytes of a job with so many items. */
    void add(int bytes, int items) throws JobException {
      unchecked += bytes;
      if (unchecked >= STEP_BYTES) {
        require(items, unchecked);
        unchecked = 0;
      }
    }
  }
}
