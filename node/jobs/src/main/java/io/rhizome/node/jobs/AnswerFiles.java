// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import io.rhizome.store.Digest;
import io.rhizome.store.DiskReserve;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.FilePieces;
import io.rhizome.store.FileTrees;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Answers too large for the site's store, as this node keeps them: {@code ID/SHA}, each forced to
 * disk. One is kept whether or not its job's items are here, as they may still be on their way.
 *
 * <p>Does IO and blocks. Any thread.
 */
public final class AnswerFiles {
  private static final int LOCKS = 16;

  /** Answers that are being written have a dot before their name. */
  private static final String VISIBLE = "[!.]*";

  private final Path directory;

  /** One is held while an answer is written: the same bytes may answer several items at once. */
  private final List<Object> writing = Stream.generate(Object::new).limit(LOCKS).toList();

  private final long maxBytes;
  private final DiskReserve reserve;
  private final StaleFiles leftovers = new StaleFiles();
  private final AtomicLong bytes = new AtomicLong();

  /**
   * Those in that directory, which is made where there is none.
   *
   * @param maxBytes of all together; more are refused
   * @param reserve what is left of the disk to others
   */
  AnswerFiles(Path directory, long maxBytes, DiskReserve reserve) throws IOException {
    this.directory = Files.createDirectories(directory);
    this.maxBytes = maxBytes;
    this.reserve = reserve;
    for (Path job : children(directory)) {
      bytes.addAndGet(size(job));
    }
  }

  /** Takes what answers there are. */
  public interface Taker {
    /** One of them. */
    void take(JobId job, Digest digest) throws IOException;
  }

  /** Keeps one, forced to disk on return; {@link IOException} where there is no room for it. */
  public void keep(JobId job, Digest digest, byte[] answer) throws IOException {
    synchronized (writing.get(Math.floorMod(digest.hashCode(), LOCKS))) {
      if (!has(job, digest)) {
        take(answer.length);
        boolean kept = false;
        try {
          Files.createDirectories(directory(job));
          DurableFiles.replace(file(job, digest), answer);
          kept = true;
        } finally {
          bytes.addAndGet(kept ? 0 : -answer.length);
        }
      }
    }
  }

  /** Counts an answer before it is written, as others are written meanwhile. */
  private void take(int more) throws IOException {
    reserve.require(more);
    long wanted = bytes.addAndGet(more);
    if (wanted > maxBytes) {
      bytes.addAndGet(-more);
      throw new IOException(
          "large answers would take %d bytes here, and may take %d (jobs.maxBytes); have jobs expire sooner"
              .formatted(wanted, maxBytes));
    }
  }

  boolean has(JobId job, Digest digest) {
    return Files.exists(file(job, digest));
  }

  /** One, if it is here whole. */
  public Optional<byte[]> find(JobId job, Digest digest) throws IOException {
    try {
      byte[] answer = FilePieces.readAll(file(job, digest));
      return Digest.sha256(answer).equals(digest) ? Optional.of(answer) : Optional.empty();
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  /** Tells which there are of these jobs, in no order. */
  public void list(Collection<JobId> jobs, Taker taker) throws IOException {
    for (JobId job : jobs) {
      if (Files.exists(directory(job))) {
        for (Path file : children(directory(job))) {
          taker.take(job, Digest.parse(file.getFileName().toString()));
        }
      }
    }
  }

  /** Deletes a job's. */
  void remove(JobId job) throws IOException {
    delete(directory(job));
  }

  /**
   * Deletes those of other jobs than these to which none was added for an hour, as this node has
   * seen: one may come after its job has expired. One thread.
   */
  void clear(Set<JobId> known, long nowNanos) throws IOException {
    Set<Path> unknown = new HashSet<>();
    for (Path answers : children(directory)) {
      if (!known.contains(new JobId(answers.getFileName().toString()))) {
        unknown.add(answers);
        if (leftovers.isOld(answers, nowNanos)) {
          delete(answers);
        }
      }
    }
    leftovers.retain(unknown);
  }

  private void delete(Path job) throws IOException {
    if (Files.exists(job)) {
      bytes.addAndGet(-size(job));
      FileTrees.delete(job);
    }
  }

  private static long size(Path job) throws IOException {
    long size = 0;
    for (Path answer : children(job)) {
      size += Files.size(answer);
    }
    return size;
  }

  private static List<Path> children(Path directory) throws IOException {
    List<Path> children = new ArrayList<>();
    try (DirectoryStream<Path> visible = Files.newDirectoryStream(directory, VISIBLE)) {
      visible.forEach(children::add);
    }
    return children;
  }

  private Path directory(JobId job) {
    return directory.resolve(job.text());
  }

  private Path file(JobId job, Digest digest) {
    return directory(job).resolve(digest.toString());
  }
}
