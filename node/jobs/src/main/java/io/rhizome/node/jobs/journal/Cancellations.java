// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.journal;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.Housekeeping;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Records which jobs were cancelled or retried, so that a store that is rebuilt from the journal
 * runs no cancelled job. Each such job has a file with its time of submission, its round, and
 * whether it is cancelled, as in {@code 1780315200000 0 true}. Releases before 0.5 ignore the
 * files. Thread-safe.
 */
public final class Cancellations {
  private final Path directory;
  private final Consumer<String> warnings;
  private final Map<JobId, Mark> marks = new ConcurrentHashMap<>();

  /** True if the last write failed. Guarded by this. */
  private boolean failing;

  /** The time of submission tells a job from an earlier one with the same id. */
  private record Mark(long submittedMillis, int round, boolean cancelled) {
    static Mark parse(String text) throws IOException {
      if (!text.matches("-?[0-9]+ [0-9]+ (true|false)")) {
        throw new IOException("it is damaged");
      }
      String[] fields = text.split(" ", -1);
      return new Mark(
          Long.parseLong(fields[0]), Integer.parseInt(fields[1]), Boolean.parseBoolean(fields[2]));
    }

    byte[] encode() {
      return (submittedMillis + " " + round + " " + cancelled).getBytes(StandardCharsets.UTF_8);
    }
  }

  Cancellations(Path directory, Consumer<String> warnings) {
    this.directory = directory;
    this.warnings = warnings;
  }

  /** Reads the files of the jobs that the journal has, and deletes all others. */
  void load(Predicate<JobId> isKept) throws IOException {
    for (Path file : Journal.children(directory)) {
      try {
        JobId id = new JobId(String.valueOf(file.getFileName()));
        if (isKept.test(id)) {
          marks.put(id, Mark.parse(Files.readString(file)));
          continue;
        }
      } catch (IOException | IllegalArgumentException e) {
        warnings.accept(
            "cannot read %s, so only the job store knows whether its job is cancelled: %s"
                .formatted(file, e.getMessage()));
      }
      Housekeeping.attempt(() -> Files.delete(file));
    }
  }

  /** Returns the job as it was last recorded, or as a new job. Does not block. */
  public JobStore.Entry entryOf(Job job) {
    Mark mark = marks.get(job.id());
    return mark == null || mark.submittedMillis() != job.submittedMillis()
        ? JobStore.Entry.of(job)
        : new JobStore.Entry(job, mark.cancelled(), mark.round());
  }

  /**
   * Forces an entry of the store to disk, unless it lacks a recorded cancellation. A failed write
   * only warns, so that a full disk stops no cancellation. Repeat the call later.
   */
  public synchronized void record(JobStore.Entry entry) {
    Job job = entry.job();
    JobStore.Entry known = entryOf(job);
    if (known.equals(entry) || known.cancels(entry)) {
      return;
    }
    Mark mark = new Mark(job.submittedMillis(), entry.round(), entry.cancelled());
    try {
      DurableFiles.forceDirectory(Files.createDirectories(directory));
      DurableFiles.replace(directory.resolve(job.id().text()), mark.encode());
      marks.put(job.id(), mark);
      failing = false;
    } catch (IOException e) {
      if (!failing) {
        warnings.accept(
            "the journal records the state of job %s once the disk is writable: %s"
                .formatted(job.id(), e.getMessage()));
      }
      failing = true;
    }
  }

  synchronized void remove(JobId id) throws IOException {
    if (marks.remove(id) != null) {
      Files.deleteIfExists(directory.resolve(id.text()));
    }
  }
}
