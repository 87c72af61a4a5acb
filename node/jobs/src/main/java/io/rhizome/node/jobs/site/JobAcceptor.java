// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobException.Code;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.JobStatus.State;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Jobs;
import io.rhizome.node.jobs.Jobs.Upload;
import io.rhizome.node.jobs.block.BlockSize;
import io.rhizome.node.jobs.journal.ItemsFile;
import io.rhizome.node.jobs.journal.JournalEntry;
import io.rhizome.node.jobs.journal.JournalQuota;
import io.rhizome.node.jobs.site.SiteJobs.Limits;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts submissions. A job is accepted once a majority of the site has forced it to disk. It is
 * added to the site's store right afterwards; if that fails, {@link JournalReconciler} adds it.
 * Thread-safe.
 */
final class JobAcceptor {
  private static final Logger log = LoggerFactory.getLogger(JobAcceptor.class);

  private final JobContext context;
  private final Limits limits;
  private final Runnable added;
  private final JobStatusCache statuses;
  private final MajorityReplicator replicator;
  private final SortedSet<JobId> uploading = new TreeSet<>();

  /**
   * Creates an acceptor.
   *
   * @param added called after a job was added to the store
   */
  JobAcceptor(JobContext context, Limits limits, JobStatusCache statuses, Runnable added) {
    this.context = context;
    this.limits = limits;
    this.statuses = statuses;
    this.added = added;
    this.replicator = context.replicator();
  }

  /** See {@link Jobs#upload}. */
  Upload upload(JobSpec spec, int firstItem) throws JobException {
    synchronized (uploading) {
      if (!uploading.add(spec.id())) {
        throw new JobException(Code.CONFLICT, "id: job " + spec.id() + " is being submitted now");
      }
    }
    boolean begun = false;
    try {
      Upload upload = begin(spec, firstItem);
      begun = true;
      return upload;
    } catch (IOException e) {
      throw JobException.diskFull(e);
    } finally {
      if (!begun) {
        end(spec.id());
      }
    }
  }

  private Upload begin(JobSpec spec, int firstItem) throws IOException, JobException {
    JobStore store = context.openStore();
    Optional<JournalEntry> here = context.journal().entry(spec.id());
    if (here.isPresent()) {
      return repeatedUpload(spec, here.get().job(), firstItem);
    }
    context.journal().room().require(0, 0);
    FutureTask<Optional<Job>> elsewhere = lookUpJob(store, spec.id());
    ItemsFile items = context.journal().uploads().open(spec.id(), spec.tenant());
    boolean fits = false;
    try {
      if (firstItem == 0) {
        items.clear();
      } else if (firstItem > items.items()) {
        Optional<Job> known = awaitLookup(elsewhere);
        if (known.isPresent()) {
          return repeatedUpload(spec, known.get(), firstItem);
        }
        throw new JobException(
            Code.INVALID,
            "first_item: %d items of job %s are here, not %d"
                .formatted(items.items(), spec.id(), firstItem));
      }
      fits = true;
      return new NewUpload(spec, items, items.items() - firstItem, elsewhere);
    } finally {
      if (!fits) {
        items.close();
      }
    }
  }

  private void end(JobId id) {
    synchronized (uploading) {
      uploading.remove(id);
    }
  }

  private RepeatedUpload repeatedUpload(JobSpec spec, Job job, int items) throws JobException {
    // The first submission of an embedder's job has given it a version.
    long version = spec.version() == 0 ? job.spec().version() : spec.version();
    if (!job.spec().isSameAs(spec.withModel(spec.model(), version))) {
      throw new JobException(
          Code.CONFLICT, "id: another job is called " + spec.id() + "; choose another");
    }
    return new RepeatedUpload(job, items);
  }

  /** Looks the id up in the background. The job may have been accepted while this node was away. */
  private FutureTask<Optional<Job>> lookUpJob(JobStore store, JobId id) {
    FutureTask<Optional<Job>> asked =
        new FutureTask<>(() -> store.job(id).map(JobStore.Entry::job));
    context.executor().execute(asked);
    return asked;
  }

  private static Optional<Job> awaitLookup(FutureTask<Optional<Job>> asked) throws JobException {
    try {
      return asked.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof JobException failure) {
        throw failure;
      }
      throw new IllegalStateException("the job store lookup failed", e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new JobException(Code.UNAVAILABLE, "this node is shutting down", e);
    }
  }

  /** A repeated submission of an accepted or sealed job. Its items are counted and discarded. */
  private final class RepeatedUpload implements Upload {
    private final Job job;
    private int items;

    RepeatedUpload(Job job, int firstItem) {
      this.job = job;
      this.items = firstItem;
    }

    @Override
    public void add(byte[] item) {
      items++;
    }

    @Override
    public JobStatus accept() throws JobException {
      if (items != job.items()) {
        throw new JobException(
            Code.CONFLICT,
            "id: job %s has %d items, not %d; choose another id"
                .formatted(job.id(), job.items(), items));
      }
      return JobAcceptor.this.acceptAgain(job);
    }

    @Override
    public void close() {
      end(job.id());
    }
  }

  private final class NewUpload implements Upload {
    private final JobSpec spec;
    private final ItemsFile items;
    private final FutureTask<Optional<Job>> elsewhere;
    private final JournalQuota.IncrementalCheck growth =
        context.journal().room().new IncrementalCheck();
    private final BlockSize blockSize;
    private int skip;

    NewUpload(JobSpec spec, ItemsFile items, int skip, FutureTask<Optional<Job>> elsewhere) {
      this.spec = spec;
      this.items = items;
      this.blockSize = limits.blockSizeOf(spec);
      this.skip = skip;
      this.elsewhere = elsewhere;
    }

    @Override
    public void add(byte[] item) throws JobException {
      context.stores().use();
      if (skip > 0) {
        skip--;
        return;
      }
      growth.add(item.length, limits.require(item.length, items.items(), items.bytes(), blockSize));
      try {
        items.add(item);
      } catch (IOException e) {
        throw JobException.diskFull(e);
      }
    }

    @Override
    public void flush() throws JobException {
      try {
        items.flush();
      } catch (IOException e) {
        throw JobException.diskFull(e);
      }
    }

    @Override
    public JobStatus accept() throws JobException {
      flush();
      if (items.items() == 0) {
        throw new JobException(Code.INVALID, "items: a job needs at least one");
      }
      context
          .journal()
          .room()
          .require(limits.countBlocks(items.items(), items.bytes(), blockSize), 0);
      Job job =
          new Job(
              spec,
              items.items(),
              context.clock().millis(),
              blockSize.items(items.items(), items.bytes()));
      try {
        return JobAcceptor.this.accept(context.journal().uploads().complete(job, items), elsewhere);
      } catch (IOException e) {
        throw JobException.diskFull(e);
      }
    }

    @Override
    public void close() {
      try {
        items.close();
      } catch (IOException e) {
        // Forced data is safe, and the client resends the rest.
      } finally {
        end(spec.id());
      }
    }
  }

  private JobStatus accept(JournalEntry entry, FutureTask<Optional<Job>> elsewhere)
      throws JobException, IOException {
    JobStore store = context.openStore();
    Job job = entry.job();
    try {
      replicator.replicateJob(store.site(), entry, context.journal());
    } catch (JobException e) {
      // Peers also refuse the job if they already have one with this id.
      if (awaitLookup(elsewhere).isEmpty()) {
        throw e;
      }
    }
    Optional<Job> known = awaitLookup(elsewhere);
    if (known.isPresent()) {
      context.journal().removeItems(job.id());
      return repeatedUpload(job.spec(), known.get(), job.items()).accept();
    }
    context.executor().execute(() -> addToStore(store, job));
    return new JobStatus(job, State.RUNNING, 0, 0, 0, 0, List.of());
  }

  /** Accepts a job that was accepted or sealed before. The store contains it on return. */
  JobStatus acceptAgain(Job job) throws JobException {
    JobStore store = context.openStore();
    try {
      Optional<JournalEntry> here = context.journal().entry(job.id());
      var _ =
          here.isPresent() ? replicator.add(store, here.get(), context.journal()) : store.add(job);
    } catch (IOException e) {
      throw JobException.diskFull(e);
    }
    added.run();
    return statuses.of(store, store.job(job.id()).orElseGet(() -> JobStore.Entry.of(job)));
  }

  private void addToStore(JobStore store, Job job) {
    try {
      var _ = store.add(job);
      added.run();
    } catch (JobException e) {
      log.debug("jobs: job {} will be added to the store later: {}", job.id(), e.getMessage());
    }
  }
}
