// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.journal;

import io.rhizome.node.jobs.JobException;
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
 * Enforces the journal's disk quota and the disk's free-space reserve. Counts stored jobs and files
 * that are still being received. Blocks on disk. Thread-safe.
 */
public final class JournalQuota {
  /**
   * The overhead charged per job and per block. Every node keeps each job and slice in memory until
   * it expires, which takes about a sixtieth of the charge.
   */
  static final long JOB_BYTES = 256 * 1024;

  static final long BLOCK_BYTES = 512;

  private final long maxBytes;
  private final DiskReserve reserve;
  private final List<Path> incoming;
  private final AtomicLong jobs = new AtomicLong();

  /**
   * Creates a quota.
   *
   * @param maxBytes the total limit
   * @param incoming directories of files that are not jobs yet
   */
  JournalQuota(long maxBytes, DiskReserve reserve, List<Path> incoming) {
    this.maxBytes = maxBytes;
    this.reserve = reserve;
    this.incoming = List.copyOf(incoming);
  }

  void onAdded(JournalEntry entry) {
    jobs.addAndGet(counted(entry.job().blocks(), entry.bytes()));
  }

  void onRemoved(JournalEntry entry) {
    jobs.addAndGet(-counted(entry.job().blocks(), entry.bytes()));
  }

  private static long counted(int blocks, long bytes) {
    return JOB_BYTES + blocks * BLOCK_BYTES + bytes;
  }

  /**
   * Throws if one more job does not fit.
   *
   * @param blocks the block count known so far
   * @param bytes the bytes still to be written
   */
  public void require(int blocks, long bytes) throws JobException {
    long wanted;
    try {
      reserve.require(bytes);
      wanted = jobs.get() + counted(blocks, bytes) + incomingBytes();
    } catch (IOException e) {
      throw JobException.diskFull(e);
    }
    if (wanted > maxBytes) {
      throw new JobException(
          Code.FULL,
          "jobs: this job would raise the node's usage to %d bytes; the limit is %d (jobs.maxBytes); %s"
              .formatted(
                  wanted,
                  maxBytes,
                  "use fewer, larger jobs, raise that setting, or wait until jobs expire. A job expires only after its end, so cancel those in `rhizome job ls` that nobody needs"));
    }
  }

  /** Returns why jobs must pause if the disk has no space for responses. */
  public Optional<String> denialReason() {
    try {
      reserve.require(0);
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of("this node's disk: " + e.getMessage());
    }
  }

  /** Bytes of files that are not jobs yet. */
  public long incomingBytes() throws IOException {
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

  /**
   * Checks the quota while a job arrives, because several may arrive at once. A check lists
   * directories, so its step grows to a hundredth of the job, from 64 KiB to 1 MiB.
   */
  public final class IncrementalCheck {
    private static final int STEP_BYTES = 64 * 1024;

    private static final int MAX_STEP_BYTES = 1 << 20;

    private long checked;
    private long unchecked;

    /** Throws if the additional bytes do not fit. */
    public void add(int bytes, int blocks) throws JobException {
      unchecked += bytes;
      if (unchecked >= Math.max(STEP_BYTES, Math.min(MAX_STEP_BYTES, checked / 100))) {
        require(blocks, unchecked);
        checked += unchecked;
        unchecked = 0;
      }
    }
  }
}
