// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobException.Code;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.JobStores;
import io.rhizome.node.jobs.Jobs;
import io.rhizome.node.jobs.Jobs.Upload;
import io.rhizome.node.jobs.ResultPages;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceState;
import io.rhizome.node.jobs.block.BlockLimit;
import io.rhizome.node.jobs.block.BlockSize;
import io.rhizome.node.jobs.block.ResultBuffer;
import io.rhizome.node.jobs.journal.Journal;
import io.rhizome.node.jobs.journal.JournalEntry;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/** Implements {@link Jobs}. The journal holds the inputs; the store holds progress and results. */
public final class SiteJobs implements Jobs {
  /** The time to wait for a job that another node may have just accepted. */
  private static final int PROPAGATION_MILLIS = 200;

  private static final int PAUSE_MILLIS = 10;

  /** A page of this size ends where the next slice or pack begins, so that none is read twice. */
  private static final int ENOUGH_PAGE_BYTES =
      ResultPages.PAGE_BYTES - ResultBuffer.PACK_BYTES - ItemResult.MAX_INLINE_BYTES;

  private final JobContext context;
  private final Runnable added;
  private final ResultWriter answers;
  private final Residency residency;
  private final JobStatusCache statuses;
  private final JobAcceptor acceptor;
  private final Limits limits;

  /**
   * The size limits of a job.
   *
   * @param itemBytes the limit per item
   * @param jobBytes the limit for all items together
   * @param blocks returns the limit of a job's blocks; may block
   */
  public record Limits(int itemBytes, long jobBytes, Function<JobSpec, BlockLimit> blocks) {
    BlockSize blockSizeOf(JobSpec spec) {
      return new BlockSize(() -> blocks.apply(spec));
    }

    /** Checks an item that would follow so many items and bytes. Returns the blocks with it. */
    int require(int bytes, int itemsBefore, long bytesBefore, BlockSize size) throws JobException {
      if (bytes > itemBytes) {
        throw new JobException(
            Code.TOO_LARGE,
            "item %d has %d bytes; the limit is %d".formatted(itemsBefore, bytes, itemBytes));
      }
      if (bytesBefore + bytes > jobBytes) {
        throw new JobException(
            Code.TOO_LARGE,
            "a job has at most %d bytes, which only its first %d items fit; split it"
                .formatted(jobBytes, itemsBefore));
      }
      return countBlocks(itemsBefore + 1, bytesBefore + bytes, size);
    }

    /** Returns the blocks of so many items, unless they are too many. */
    int countBlocks(int items, long bytes, BlockSize size) throws JobException {
      int blockItems = size.items(items, bytes);
      if (items > Job.MAX_BLOCKS * blockItems) {
        throw new JobException(
            Code.TOO_LARGE,
            "a job has at most %d such items; split it".formatted(Job.MAX_BLOCKS * blockItems));
      }
      return (items + blockItems - 1) / blockItems;
    }
  }

  /** Explains why a job's items wait. */
  public interface Reasons {
    /** Returns the known reasons, if any. */
    List<String> of(Job job);
  }

  /** Checks whether policy lets this node store a job's items. */
  public interface Residency {
    /** Returns the violated rule, if any. */
    Optional<String> denialReason(JobSpec spec);
  }

  /**
   * Creates the service.
   *
   * @param residency checked before any item is stored
   * @param reasons explains why items wait on this node
   * @param added called when a job is accepted or retried
   */
  public SiteJobs(
      JobContext context, Limits limits, Residency residency, Reasons reasons, Runnable added) {
    this.context = context;
    this.residency = residency;
    this.added = added;
    this.answers = context.answers();
    this.statuses = new JobStatusCache(reasons, context.schedulers()::forecast);
    this.limits = limits;
    this.acceptor = new JobAcceptor(context, limits, statuses, added);
  }

  @Override
  public JobId resolveId(String tenant, JobId name) {
    JobId own = JobId.of(tenant, name);
    Journal journal = context.journal();
    if (own.equals(name) || journal.has(own, tenant)) {
      return own;
    }
    // The first release has no tenant suffixes. Its jobs keep their ids.
    return journal.has(name, tenant) ? name : own;
  }

  @Override
  public Upload upload(JobSpec spec, int firstItem) throws JobException {
    requireResidency(spec);
    // The peers report their clocks only while the store is open.
    var _ = context.openStore();
    if (spec.placement().finishBy().isPresent() && !context.clock().isSet()) {
      // Once the clock is set, the job would count as late, and would use the dearest sites too.
      throw new JobException(
          Code.INVALID,
          "finish_by: this site's clock says %s; set it, or leave finish_by out".formatted(now()));
    }
    return acceptor.upload(spec, firstItem);
  }

  @Override
  public void expectUpload() {
    context.stores().use();
  }

  @Override
  public Upload dryRun(JobSpec spec) throws JobException {
    requireResidency(spec);
    Job probe = new Job(spec, 1, context.clock().millis());
    return new DryRun(context, limits, spec, () -> context.schedulers().bookedBefore(probe));
  }

  @Override
  public Instant now() {
    try {
      var _ = context.openStore();
    } catch (JobException e) {
      // The clocks of the peers that have reported are enough.
    }
    return Instant.ofEpochMilli(context.clock().millis());
  }

  private void requireResidency(JobSpec spec) throws JobException {
    Optional<String> denialReason = residency.denialReason(spec);
    if (denialReason.isPresent()) {
      throw new JobException(
          Code.FORBIDDEN,
          "policy does not let this node keep the items of job %s: %s; submit it at a node that may"
              .formatted(spec.id(), denialReason.get()));
    }
  }

  /** Looks a job up in the store, or in the journal if the store does not have it yet. */
  private Optional<JobStore.Entry> find(JobStore store, JobId id) throws JobException {
    // Read the journal first, because a job reaches it before the store.
    Optional<JournalEntry> here = context.journal().entry(id);
    return store
        .job(id)
        .or(() ->
            here.map(JournalEntry::job)
                .filter(job -> !context.mayHaveExpired(job))
                .map(context.journal().cancellations()::entryOf));
  }

  private JobStore.Entry require(JobStore store, JobId id) throws JobException {
    int left = store.site().present().size() > 1 ? PROPAGATION_MILLIS / PAUSE_MILLIS : 0;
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
        throw new JobException(Code.UNAVAILABLE, "this node is shutting down", e);
      }
    }
  }

  /** Returns a job, and adds it to the store if it is missing there. */
  private Job ensureStored(JobStore store, JobId id) throws JobException {
    Job job = require(store, id).job();
    if (store.job(id).isEmpty()) {
      var _ = acceptor.acceptAgain(job);
    }
    return job;
  }

  /** A question to the open store. */
  private interface Query<T> {
    T ask(JobStore store) throws JobException;
  }

  /** A question to the jobs of a closed store. Its answer is empty if only the store knows. */
  private interface ClosedQuery<T> {
    Optional<T> ask(SortedMap<JobId, JobStatus> jobs) throws JobException;
  }

  /** Reads from the store or from its summary. Neither opens the store nor keeps it open. */
  private <T> T read(Query<T> open, ClosedQuery<T> closed) throws JobException {
    JobStores stores = context.stores();
    // The store may open or close between two calls, so the summary is tried before and after.
    Optional<SortedMap<JobId, JobStatus>> jobs = stores.closedJobs();
    if (jobs.isEmpty()) {
      try {
        return open.ask(stores.current());
      } catch (JobException e) {
        jobs = Optional.of(stores.closedJobs().orElseThrow(() -> e));
      }
    }
    Optional<T> answer = closed.ask(jobs.get());
    return answer.isPresent() ? answer.get() : open.ask(context.openStore());
  }

  /** Returns whether the summary answers, and no opening is about to replace it. */
  private boolean isResting() {
    return !context.stores().isOpening() && context.stores().closedJobs().isPresent();
  }

  /** Looks a job up in a summary. Returns empty if an opening store may have the job. */
  private Optional<JobStatus> findClosed(SortedMap<JobId, JobStatus> jobs, JobId id)
      throws JobException {
    if (!jobs.containsKey(id) && isResting()) {
      throw JobException.unknown(id);
    }
    return Optional.ofNullable(jobs.get(id));
  }

  @Override
  public int uploaded(JobId id, String tenant) throws JobException {
    Optional<Job> known = context.journal().entry(id).map(JournalEntry::job);
    if (known.isEmpty()) {
      known =
          read(
              store -> store.job(id).map(JobStore.Entry::job),
              jobs -> Optional.of(Optional.ofNullable(jobs.get(id)).map(JobStatus::job)));
    }
    if (known.isPresent()) {
      if (!known.get().spec().tenant().equals(tenant)) {
        throw JobException.unknown(id);
      }
      return known.get().items();
    }
    try {
      return context.journal().uploads().itemCount(id, tenant);
    } catch (IOException e) {
      throw JobException.diskFull(e);
    }
  }

  @Override
  public List<JobStatus> list() throws JobException {
    List<JobStatus> all = read(this::list, jobs -> Optional.of(List.copyOf(jobs.values())));
    return all.stream().map(this::withExpiry).toList();
  }

  private JobStatus withExpiry(JobStatus status) {
    Duration left = context.journal().remainingLifetime(status.job());
    return status.state() == JobStatus.State.RUNNING
        ? status
        : status.withExpiry(context.clock().millis() + left.toMillis());
  }

  private List<JobStatus> list(JobStore store) throws JobException {
    List<Job> here = context.journal().entries().stream().map(JournalEntry::job).toList();
    SortedMap<JobId, JobStore.Entry> all = new TreeMap<>();
    for (Job job : here) {
      if (!context.mayHaveExpired(job)) {
        all.put(job.id(), context.journal().cancellations().entryOf(job));
      }
    }
    store.jobs().forEach(entry -> all.put(entry.job().id(), entry));
    return statuses.of(store, List.copyOf(all.values()));
  }

  @Override
  public JobStatus status(JobId id) throws JobException {
    return withExpiry(
        read(store -> statuses.of(store, require(store, id)), jobs -> findClosed(jobs, id)));
  }

  @Override
  public List<ItemResult> results(JobId id, int first, int limit) throws JobException {
    JobStore store = context.openStore();
    Job job = require(store, id).job();
    List<ItemResult> found = new ArrayList<>();
    int end = (int) Math.min(job.items(), (long) first + limit);
    ResultWriter.Reader reader = answers.readerOf(store, job);
    long bytes = 0;
    for (int at = Math.max(0, first); at < end && bytes < ENOUGH_PAGE_BYTES; ) {
      Slice slice = job.sliceOf(at);
      for (ItemResult result : store.results(slice)) {
        if (result.item() < at || result.item() >= end) {
          continue;
        }
        if (result.kind() == ItemResult.Kind.STORED) {
          return found.isEmpty() ? List.of(resolveResult(reader, job, result)) : found;
        }
        if (bytes >= (reader.needsFile(result) ? ENOUGH_PAGE_BYTES : ResultPages.PAGE_BYTES)) {
          return found;
        }
        ItemResult resolved = resolveResult(reader, job, result);
        found.add(resolved);
        bytes += resolved.value().length;
      }
      at = slice.first() + slice.count();
    }
    return found;
  }

  /** Replaces a reference to a file of the journal with the response itself. */
  private static ItemResult resolveResult(ResultWriter.Reader reader, Job job, ItemResult result)
      throws JobException {
    if (result.failed() || result.kind() == ItemResult.Kind.ANSWER) {
      return result;
    }
    try {
      Optional<byte[]> answer = reader.of(result);
      return new ItemResult(
          result.item(),
          ItemResult.Kind.ANSWER,
          answer.orElseThrow(() ->
              new JobException(
                  Code.UNAVAILABLE,
                  "the result of item %d of job %s is on no reachable node"
                      .formatted(result.item(), job.id()))));
    } catch (IOException e) {
      throw new JobException(
          Code.UNAVAILABLE, "the answer to item " + result.item() + ": " + e.getMessage(), e);
    }
  }

  @Override
  public List<byte[]> itemStarts(JobId id, int first, int count, int most) {
    Journal journal = context.journal();
    try {
      Optional<JournalEntry> entry = journal.entry(id);
      return entry.isPresent() ? journal.itemStarts(entry.get(), first, count, most) : List.of();
    } catch (IOException e) {
      return List.of();
    }
  }

  @Override
  public JobStatus cancel(JobId id) throws JobException {
    Optional<JobStatus> ended = context.stores().closedJobs().map(jobs -> jobs.get(id));
    // Cancelling a finished job changes nothing, unless it is a part that is then deleted.
    if (ended.isPresent() && isResting() && ended.get().job().spec().source().site().isEmpty()) {
      return withExpiry(ended.get());
    }
    JobStore store = context.openStore();
    setCancelled(store, ensureStored(store, id), true);
    return status(id);
  }

  @Override
  public JobStatus retry(JobId id) throws JobException {
    JobStore store = context.openStore();
    Job job = ensureStored(store, id);
    if (require(store, id).isUnwanted()) {
      throw new JobException(
          Code.INVALID,
          "id: job %s was offloaded by site %s, which no longer needs it"
              .formatted(id, job.spec().source().site()));
    }
    int number = 0;
    for (SliceState state : store.slices(job)) {
      Slice slice = job.slice(number++);
      if (state.phase() == SliceState.Phase.DONE && state.failed() > 0) {
        store.dropFailed(slice);
        var _ = store.change(slice, SliceChange.retry(state));
      }
    }
    setCancelled(store, job, false);
    context.journal().setEnded(job, false);
    added.run();
    return status(id);
  }

  /** The other nodes copy the change to their journals in their reconciler's next pass. */
  private void setCancelled(JobStore store, Job job, boolean cancelled) throws JobException {
    store.cancel(job, cancelled);
    if (context.journal().entry(job.id()).isPresent()) {
      store.job(job.id()).ifPresent(context.journal().cancellations()::record);
    }
  }
}
