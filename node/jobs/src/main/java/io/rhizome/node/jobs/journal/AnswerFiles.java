// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.journal;

import io.rhizome.node.jobs.JobId;
import io.rhizome.store.Digest;
import io.rhizome.store.DiskReserve;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.FilePieces;
import io.rhizome.store.FileTrees;
import io.rhizome.store.Housekeeping;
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
 * Stores responses that are too large for the site's store, as {@code ID/SHA}, each forced to disk.
 * A response is accepted even if its job's items have not arrived yet.
 *
 * <p>Blocks on disk. Thread-safe.
 */
public final class AnswerFiles {
  private static final int LOCKS = 16;

  /** Matches complete files. The name of a file being written starts with a dot. */
  private static final String VISIBLE = "[!.]*";

  private final Path directory;

  /** Striped write locks. Several items may produce the same response at the same time. */
  private final List<Object> writing = Stream.generate(Object::new).limit(LOCKS).toList();

  private final long maxBytes;
  private final DiskReserve reserve;
  private final StaleFiles staleFiles = new StaleFiles();
  private final AtomicLong bytes = new AtomicLong();

  /**
   * Opens the directory, and creates it if necessary.
   *
   * @param maxBytes the limit for all responses together
   * @param reserve the disk space that must stay free
   */
  AnswerFiles(Path directory, long maxBytes, DiskReserve reserve) throws IOException {
    this.directory = directory;
    Housekeeping.attempt(() -> Files.createDirectories(directory));
    this.maxBytes = maxBytes;
    this.reserve = reserve;
    for (Path job : children(directory)) {
      bytes.addAndGet(size(job));
    }
  }

  /** Receives the entries of a listing. */
  public interface DigestConsumer {
    void accept(JobId job, Digest digest) throws IOException;
  }

  /**
   * Stores a response and forces it to disk.
   *
   * @throws IOException if space is insufficient
   */
  public void keep(JobId job, Digest digest, byte[] answer) throws IOException {
    synchronized (writing.get(Math.floorMod(digest.hashCode(), LOCKS))) {
      if (!has(job, digest)) {
        reserveBytes(answer.length);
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

  /** Reserves space before the write, because writes run concurrently. */
  private void reserveBytes(int more) throws IOException {
    reserve.require(more);
    long wanted = bytes.addAndGet(more);
    if (wanted > maxBytes) {
      bytes.addAndGet(-more);
      throw new IOException(
          "large results would take %d bytes on this node; the limit is %d (jobs.maxBytes); raise that setting, or wait until jobs that have ended expire"
              .formatted(wanted, maxBytes));
    }
  }

  boolean isEmpty() {
    return bytes.get() == 0;
  }

  public boolean has(JobId job, Digest digest) {
    return Files.exists(file(job, digest));
  }

  /** Returns a response if it is present and matches its digest. */
  public Optional<byte[]> find(JobId job, Digest digest) throws IOException {
    try {
      byte[] answer = FilePieces.readAll(file(job, digest));
      return Digest.sha256(answer).equals(digest) ? Optional.of(answer) : Optional.empty();
    } catch (NoSuchFileException e) {
      return Optional.empty();
    }
  }

  /** Lists the stored responses of the given jobs, in no particular order. */
  public void list(Collection<JobId> jobs, DigestConsumer taker) throws IOException {
    for (JobId job : jobs) {
      if (Files.exists(directory(job))) {
        for (Path file : children(directory(job))) {
          taker.accept(job, Digest.parse(file.getFileName().toString()));
        }
      }
    }
  }

  /** Deletes a job's responses. */
  void remove(JobId job) throws IOException {
    delete(directory(job));
  }

  /**
   * Deletes the responses of unknown jobs once their directory has been unchanged for an hour. A
   * response can arrive after its job has expired. Call from one thread only.
   */
  public void clear(Set<JobId> known, long nowNanos) throws IOException {
    Set<Path> unknown = new HashSet<>();
    for (Path answers : children(directory)) {
      if (!known.contains(new JobId(answers.getFileName().toString()))) {
        unknown.add(answers);
        if (staleFiles.isOld(answers, nowNanos)) {
          delete(answers);
        }
      }
    }
    staleFiles.retain(unknown);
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
