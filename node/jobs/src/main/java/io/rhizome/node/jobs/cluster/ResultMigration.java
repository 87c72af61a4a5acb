// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceResults;
import io.rhizome.node.jobs.SliceState;
import io.rhizome.store.DurableFiles;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Moves results from an abandoned store to the surviving one. The import is idempotent, and an
 * item's existing result wins.
 *
 * <p>The file is a sequence of jobs. Each is followed by a marker and its round if it was
 * cancelled, by the slices that have results, and by an end marker.
 */
final class ResultMigration {
  private static final int END_OF_JOB = -1;
  private static final int CANCELLED = -2;

  private ResultMigration() {}

  /** Exports a store. The file appears atomically, and is on disk on return. */
  static void write(JobStore from, Path file) throws IOException, JobException {
    Path temporary = file.resolveSibling(file.getFileName() + ".part");
    try (DataOutputStream out =
        new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(temporary)))) {
      for (JobStore.Entry entry : from.jobs()) {
        entry.job().write(out);
        if (entry.cancelled()) {
          out.writeInt(CANCELLED);
          out.writeInt(entry.round());
        }
        List<SliceState> states = from.slices(entry.job());
        for (int i = 0; i < states.size(); i++) {
          Slice slice = entry.job().slice(i);
          List<ItemResult> results =
              states.get(i).beat() == 0 ? List.<ItemResult>of() : from.results(slice);
          if (!results.isEmpty()) {
            byte[] encoded = SliceResults.encode(results);
            out.writeInt(i);
            out.writeInt(encoded.length);
            out.write(encoded);
          }
        }
        out.writeInt(END_OF_JOB);
      }
    }
    DurableFiles.forceAndRename(temporary, file);
  }

  /**
   * The outcome of an import.
   *
   * @param slices the number of slices with results
   * @param left the jobs skipped because a different job has their id
   */
  record Added(int slices, List<JobId> left) {}

  /** Imports an exported file. */
  static Added add(Path file, JobStore to) throws IOException, JobException {
    int slices = 0;
    List<JobId> left = new ArrayList<>();
    try (DataInputStream in =
        new DataInputStream(new BufferedInputStream(Files.newInputStream(file)))) {
      for (Optional<Job> job = next(in); job.isPresent(); job = next(in)) {
        if (tryAddJob(job.get(), to)) {
          slices += add(in, job.get(), to);
        } else {
          left.add(job.get().id());
          skip(in);
        }
      }
    }
    return new Added(slices, left);
  }

  /** Adds the job. Returns false if a different job has its id. */
  private static boolean tryAddJob(Job job, JobStore to) throws JobException {
    try {
      to.add(job);
      return true;
    } catch (JobException e) {
      if (e.code() == JobException.Code.CONFLICT) {
        return false;
      }
      throw e;
    }
  }

  private static int add(DataInputStream in, Job job, JobStore to)
      throws IOException, JobException {
    int slices = 0;
    for (int number = in.readInt(); number != END_OF_JOB; number = in.readInt()) {
      if (number == CANCELLED) {
        cancel(job, in.readInt(), to);
      } else {
        byte[] encoded = in.readNBytes(in.readInt());
        add(job.slice(number), SliceResults.decode(encoded), to);
        slices++;
      }
    }
    return slices;
  }

  private static void skip(DataInputStream in) throws IOException {
    for (int number = in.readInt(); number != END_OF_JOB; number = in.readInt()) {
      in.skipNBytes(number == CANCELLED ? Integer.BYTES : in.readInt());
    }
  }

  /** Cancels a job, unless it was retried after the given round. */
  private static void cancel(Job job, int round, JobStore to) throws JobException {
    Optional<JobStore.Entry> there = to.job(job.id());
    if (there.isPresent() && !there.get().cancelled() && there.get().round() <= round) {
      to.cancel(job, true);
    }
  }

  private static Optional<Job> next(DataInputStream in) throws IOException {
    try {
      return Optional.of(Job.read(in));
    } catch (EOFException e) {
      return Optional.empty();
    }
  }

  private static void add(Slice slice, List<ItemResult> results, JobStore to) throws JobException {
    to.storeResults(slice, results);
    // The next claimant skips items with results. A complete slice is finished right here.
    List<ItemResult> all = to.results(slice);
    SliceState seen = SliceState.NEW;
    if (all.size() == slice.count()) {
      Optional<SliceState> mine = to.change(slice, SliceChange.claim("carried", seen));
      if (mine.isPresent()) {
        int failed = (int) all.stream().filter(ItemResult::failed).count();
        var unused = to.change(slice, SliceChange.finish(mine.get(), failed));
      }
    }
  }
}
