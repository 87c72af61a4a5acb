// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import io.rhizome.node.jobs.JobException.Code;
import io.rhizome.store.Digest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** A site's jobs: the journal has what was asked for, the store how far it is. */
public final class SiteJobs implements Jobs {
  /** For so long a node may not have heard of a job that another one has just accepted. */
  private static final int NEWS_MILLIS = 200;

  private static final int PAUSE_MILLIS = 10;
  private static final byte[] NOTHING = {};

  private final JobContext parts;
  private final Runnable added;
  private final ResultWriter answers;
  private final Residency residency;
  private final JobStatusCache statuses;
  private final JobAcceptor submissions;

  /**
   * Limits of one job.
   *
   * @param itemBytes of one item
   * @param jobBytes of all its items
   */
  public record Limits(int itemBytes, long jobBytes) {}

  /** Tells why a job's items wait. */
  public interface Reasons {
    /** Empty where nothing is known to be in the way. */
    List<String> of(Job job);
  }

  /** Tells what policy has against a job's items being kept at this node. */
  public interface Residency {
    /** Names the rule; empty where it has nothing. */
    Optional<String> objection(JobSpec spec);
  }

  /**
   * Jobs on these parts.
   *
   * @param limits of one job
   * @param residency asked before an item of a job is taken
   * @param reasons why a job's items wait, as far as this node knows
   * @param added hears of jobs that were accepted or go on
   */
  public SiteJobs(
      JobContext parts, Limits limits, Residency residency, Reasons reasons, Runnable added) {
    this.parts = parts;
    this.residency = residency;
    this.added = added;
    this.answers = parts.answers();
    this.statuses = new JobStatusCache(reasons);
    this.submissions = new JobAcceptor(parts, limits, statuses, added);
  }

  @Override
  public JobId named(String tenant, JobId name) {
    JobId own = JobId.of(tenant, name);
    Journal journal = parts.journal();
    if (own.equals(name) || journal.has(own, tenant)) {
      return own;
    }
    // The first release knows no marks: its jobs keep their ids, and its nodes must find them.
    return journal.has(name, tenant) || !parts.peers().knowOwnIds() ? name : own;
  }

  @Override
  public Upload upload(JobSpec spec, int firstItem) throws JobException {
    Optional<String> objection = residency.objection(spec);
    if (objection.isPresent()) {
      throw new JobException(
          Code.FORBIDDEN,
          "policy does not let this node keep the items of job %s: %s; submit it at a node that may"
              .formatted(spec.id(), objection.get()));
    }
    return submissions.upload(spec, firstItem);
  }

  /** A job as the store knows it, or as it was accepted if the store is still to hear of it. */
  private Optional<JobStore.Entry> find(JobStore store, JobId id) throws JobException {
    // First, as what is accepted is there before it is in the store.
    Optional<JournalEntry> here = parts.journal().entry(id);
    return store
        .job(id)
        .or(
            () ->
                here.map(JournalEntry::job)
                    .filter(job -> !parts.clock().isPast(job))
                    .map(JobStore.Entry::of));
  }

  private JobStore.Entry require(JobStore store, JobId id) throws JobException {
    int left = store.site().present().size() > 1 ? NEWS_MILLIS / PAUSE_MILLIS : 0;
    while (true) {
      Optional<JobStore.Entry> found = find(store, id);
      if (found.isPresent()) {
        return found.get();
      }
      if (left-- == 0) {
        throw JobException.unknown(id);
      }
      try {
        Thread.sleep(PAUSE_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new JobException(Code.UNAVAILABLE, "this node stops", e);
      }
    }
  }

  /** A job that the store knows from now on. */
  private Job told(JobStore store, JobId id) throws JobException {
    Job job = require(store, id).job();
    if (store.job(id).isEmpty()) {
      var unused = submissions.acceptAgain(job);
    }
    return job;
  }

  /** The store, of which somebody believes that it has that job. */
  private JobStore store(JobId id) throws JobException {
    if (!parts.stores().isUsed()) {
      throw JobException.unknown(id);
    }
    return parts.stores().current();
  }

  @Override
  public int uploaded(JobId id, String tenant) throws JobException {
    Optional<Job> known = parts.journal().entry(id).map(JournalEntry::job);
    if (known.isEmpty() && parts.stores().isUsed()) {
      known = parts.stores().current().job(id).map(JobStore.Entry::job);
    }
    if (known.isPresent()) {
      if (!known.get().spec().tenant().equals(tenant)) {
        throw JobException.unknown(id);
      }
      return known.get().items();
    }
    try {
      return parts.journal().uploads().itemCount(id, tenant);
    } catch (IOException e) {
      throw JobAcceptor.full(e);
    }
  }

  @Override
  public List<JobStatus> list() throws JobException {
    if (!parts.stores().isUsed()) {
      return List.of();
    }
    List<Job> here = parts.journal().entries().stream().map(JournalEntry::job).toList();
    JobStore store = parts.stores().current();
    SortedMap<JobId, JobStore.Entry> all = new TreeMap<>();
    for (Job job : here) {
      if (!parts.clock().isPast(job)) {
        all.put(job.id(), JobStore.Entry.of(job));
      }
    }
    store.jobs().forEach(entry -> all.put(entry.job().id(), entry));
    return statuses.of(store, List.copyOf(all.values()));
  }

  @Override
  public JobStatus status(JobId id) throws JobException {
    JobStore store = store(id);
    return statuses.of(store, require(store, id));
  }

  @Override
  public List<ItemResult> results(JobId id, int first, int limit) throws JobException {
    JobStore store = store(id);
    Job job = require(store, id).job();
    List<ItemResult> found = new ArrayList<>();
    int end = (int) Math.min(job.items(), (long) first + limit);
    for (int at = Math.max(0, first); at < end; ) {
      Slice slice = job.sliceOf(at);
      for (ItemResult result : store.results(slice)) {
        if (result.item() < at || result.item() >= end) {
          continue;
        }
        boolean large = result.kind() == ItemResult.Kind.STORED;
        if (!large || found.isEmpty()) {
          found.add(whole(store.site(), job, result));
        }
        if (large) {
          return found;
        }
      }
      at = slice.first() + slice.count();
    }
    return found;
  }

  /** A result with its answer, wherever that is kept. */
  private ItemResult whole(Site site, Job job, ItemResult result) throws JobException {
    if (result.kind() != ItemResult.Kind.STORED) {
      return result;
    }
    Digest digest = Digest.of(result.value());
    try {
      Optional<byte[]> answer = answers.find(site, job.id(), digest);
      return new ItemResult(
          result.item(),
          ItemResult.Kind.ANSWER,
          answer.orElseThrow(
              () ->
                  new JobException(
                      Code.UNAVAILABLE,
                      "the answer to item %d of job %s is at none of the nodes that are here"
                          .formatted(result.item(), job.id()))));
    } catch (IOException e) {
      throw new JobException(
          Code.UNAVAILABLE, "the answer to item " + result.item() + ": " + e.getMessage(), e);
    }
  }

  @Override
  public byte[] itemStart(JobId id, int item, int most) {
    Journal journal = parts.journal();
    try {
      Optional<JournalEntry> entry = journal.entry(id);
      return entry.isPresent() ? journal.itemStart(entry.get(), item, most) : NOTHING;
    } catch (IOException e) {
      return NOTHING;
    }
  }

  @Override
  public JobStatus cancel(JobId id) throws JobException {
    JobStore store = store(id);
    store.cancel(told(store, id), true);
    return status(id);
  }

  @Override
  public JobStatus retry(JobId id) throws JobException {
    JobStore store = store(id);
    Job job = told(store, id);
    if (require(store, id).isUnwanted()) {
      throw new JobException(
          Code.INVALID,
          "id: job %s is a part of one of site %s, which does not want it back any more"
              .formatted(id, job.spec().source().site()));
    }
    int number = 0;
    for (SliceState state : store.slices(job)) {
      Slice slice = job.slice(number++);
      if (state.phase() == SliceState.Phase.DONE && state.failed() > 0) {
        store.dropFailed(slice);
        var unused = store.change(slice, SliceChange.retry(state));
      }
    }
    store.cancel(job, false);
    added.run();
    return status(id);
  }
}
