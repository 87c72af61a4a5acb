// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import io.rhizome.node.jobs.Bill;
import io.rhizome.node.jobs.Embedders;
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
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Moves results from an abandoned store to the surviving one. The import is idempotent, and an
 * item's existing result wins. If a job has got other vectors in the surviving store, its items run
 * again there.
 *
 * <p>The file is a sequence of jobs. Each is followed by a marker and its round if it was cancelled
 * or retried, by a marker and its bill if it has one, by the slices that have results, and by an
 * end marker.
 */
final class ResultMigration {
  private static final int END_OF_JOB = -1;
  private static final int CANCELLED = -2;
  private static final int RETRIED = -3;
  private static final int BILL = -4;

  /** The start of a further line of the bill, which release 0.6 skips. */
  private static final String EMBEDDER = "embedder ";

  private static final String CLAIMANT = "carried";

  private ResultMigration() {}

  /** Exports a store. The file appears atomically, and is on disk on return. */
  static void write(JobStore from, Path file) throws IOException, JobException {
    Path temporary = file.resolveSibling("carried.part");
    try {
      try (DataOutputStream out =
          new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(temporary)))) {
        for (JobStore.Entry entry : from.jobs()) {
          writeJob(from, entry, out);
        }
      }
      DurableFiles.forceAndRename(temporary, file);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  private static void writeJob(JobStore from, JobStore.Entry entry, DataOutputStream out)
      throws IOException, JobException {
    Job job = entry.job();
    job.write(out);
    if (entry.cancelled() || entry.round() > 0) {
      out.writeInt(entry.cancelled() ? CANCELLED : RETRIED);
      out.writeInt(entry.round());
    }
    Bill bill = from.bills(List.of(job)).get(0);
    String embedder = from.embedder(job).map(kept -> EMBEDDER + kept).orElse("");
    if (!bill.equals(Bill.NONE) || !embedder.isEmpty()) {
      writePart(BILL, (bill.encode(job) + embedder).getBytes(StandardCharsets.UTF_8), out);
    }
    for (int i = 0; i < job.slices(); i++) {
      // An earlier import may have left results in a slice that was never claimed.
      List<ItemResult> results = from.results(job.slice(i));
      if (!results.isEmpty()) {
        writePart(i, SliceResults.encode(results), out);
      }
    }
    out.writeInt(END_OF_JOB);
  }

  private static void writePart(int number, byte[] content, DataOutputStream out)
      throws IOException {
    out.writeInt(number);
    out.writeInt(content.length);
    out.write(content);
  }

  /**
   * The outcome of an import.
   *
   * @param slices the number of slices with results
   * @param left the jobs skipped because a different job has their id
   */
  record Added(int slices, List<JobId> left) {}

  /**
   * Imports an exported file.
   *
   * @param deleted tests whether a job that the store lacks was deleted from it
   */
  static Added add(Path file, JobStore to, Predicate<Job> deleted, Embedders embedders)
      throws IOException, JobException {
    int slices = 0;
    List<JobId> left = new ArrayList<>();
    try (DataInputStream in =
        new DataInputStream(new BufferedInputStream(Files.newInputStream(file)))) {
      for (Optional<Job> job = next(in); job.isPresent(); job = next(in)) {
        JobStore.Entry entry = readEntry(in, job.get());
        if (deleted.test(job.get())
            && !to.job(job.get().id()).map(JobStore.Entry::job).equals(job)) {
          skip(in);
        } else if (tryAddJob(entry, to)) {
          slices += addParts(in, entry, to, embedders);
        } else {
          left.add(job.get().id());
          skip(in);
        }
      }
    }
    return new Added(slices, left);
  }

  private static JobStore.Entry readEntry(DataInputStream in, Job job) throws IOException {
    in.mark(Integer.BYTES);
    int marker = in.readInt();
    if (marker == CANCELLED || marker == RETRIED) {
      return new JobStore.Entry(job, marker == CANCELLED, in.readInt());
    }
    in.reset();
    return JobStore.Entry.of(job);
  }

  /** Adds the job. Returns false if a different job has its id. */
  private static boolean tryAddJob(JobStore.Entry entry, JobStore to) throws JobException {
    try {
      to.add(entry);
      return true;
    } catch (JobException e) {
      if (e.code() == JobException.Code.CONFLICT) {
        return false;
      }
      throw e;
    }
  }

  private static int addParts(
      DataInputStream in, JobStore.Entry entry, JobStore to, Embedders embedders)
      throws IOException, JobException {
    Job job = entry.job();
    JobStore.Entry stored = to.job(job.id()).orElse(entry);
    if (stored.job().blockItems() != job.blockItems()) {
      // Both sides of a partition accepted the job, and cut it differently. Its items run again.
      skip(in);
      return 0;
    }
    List<SliceState> states = to.slices(job);
    int slices = 0;
    for (int number = in.readInt(); number != END_OF_JOB; number = in.readInt()) {
      byte[] content = in.readNBytes(in.readInt());
      if (number != BILL) {
        List<ItemResult> results = SliceResults.decode(content);
        // A later retry has deleted the failures.
        addResults(
            job.slice(number),
            states.get(number),
            stored.round() > entry.round() ? SliceResults.successful(results) : results,
            to);
        slices++;
      } else if (!addBill(
          job, new String(content, StandardCharsets.UTF_8), stored.job(), to, embedders)) {
        skip(in);
        break;
      }
    }
    return slices;
  }

  /** Adds the bill and the embedder. Returns false if the stored job has other vectors. */
  private static boolean addBill(Job job, String text, Job stored, JobStore to, Embedders embedders)
      throws JobException {
    if (to.bills(List.of(stored)).get(0).equals(Bill.NONE)) {
      to.addToBill(stored, Bill.decode(job, text));
    }
    Optional<String> embedder =
        text.lines()
            .filter(line -> line.startsWith(EMBEDDER))
            .map(line -> line.substring(EMBEDDER.length()))
            .findFirst();
    return embedder.isEmpty()
        || embedders
            .denialReason(to.keepEmbedder(stored, embedder.get()), embedder.get())
            .isEmpty();
  }

  private static void skip(DataInputStream in) throws IOException {
    for (int number = in.readInt(); number != END_OF_JOB; number = in.readInt()) {
      in.skipNBytes(in.readInt());
    }
  }

  private static Optional<Job> next(DataInputStream in) throws IOException {
    try {
      return Optional.of(Job.read(in));
    } catch (EOFException e) {
      return Optional.empty();
    }
  }

  private static void addResults(
      Slice slice, SliceState seen, List<ItemResult> results, JobStore to) throws JobException {
    to.storeResults(slice, results);
    // The next claimant skips items with results. A complete slice is finished right here.
    List<ItemResult> all = to.results(slice);
    boolean free = seen.phase() == SliceState.Phase.OPEN || seen.owner().equals(CLAIMANT);
    if (free && all.size() == slice.count()) {
      Optional<SliceState> mine = to.change(slice, SliceChange.claim(CLAIMANT, seen));
      if (mine.isPresent()) {
        int failed = (int) all.stream().filter(ItemResult::failed).count();
        var _ = to.change(slice, SliceChange.finish(mine.get(), failed));
      }
    }
  }
}
