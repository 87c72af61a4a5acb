// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import io.rhizome.node.jobs.JobException.Code;
import io.rhizome.node.jobs.JobStatus.State;
import io.rhizome.node.jobs.Jobs.Upload;
import io.rhizome.node.jobs.SiteJobs.Limits;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Jobs as they come in. One is accepted once a majority of the site has forced it to disk; the
 * site's store hears of it right after that, from {@link JournalReconciler} if not from here. Any
 * thread.
 */
final class JobAcceptor {
  private static final Logger log = LoggerFactory.getLogger(JobAcceptor.class);
  private static final long OPENING_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long PAUSE_MILLIS = 50;

  private final JobContext parts;
  private final Limits limits;
  private final Runnable added;
  private final JobStatusCache statuses;
  private final MajorityReplicator copies;
  private final SortedSet<JobId> comingIn = new TreeSet<>();

  /**
   * Submissions to these parts.
   *
   * @param added hears of jobs that the store has now
   */
  JobAcceptor(JobContext parts, Limits limits, JobStatusCache statuses, Runnable added) {
    this.parts = parts;
    this.limits = limits;
    this.statuses = statuses;
    this.added = added;
    this.copies = parts.copies();
  }

  /** See {@link Jobs#upload}. */
  Upload upload(JobSpec spec, int firstItem) throws JobException {
    synchronized (comingIn) {
      if (!comingIn.add(spec.id())) {
        throw new JobException(Code.CONFLICT, "id: job " + spec.id() + " is being submitted now");
      }
    }
    boolean begun = false;
    try {
      Upload upload = begin(spec, firstItem);
      begun = true;
      return upload;
    } catch (IOException e) {
      throw full(e);
    } finally {
      if (!begun) {
        end(spec.id());
      }
    }
  }

  private Upload begin(JobSpec spec, int firstItem) throws IOException, JobException {
    open();
    Optional<JournalEntry> here = parts.journal().entry(spec.id());
    if (here.isPresent()) {
      return again(spec, here.get().job(), firstItem);
    }
    parts.journal().room().require(0, 0);
    FutureTask<Optional<Job>> elsewhere = ask(spec.id());
    ItemsFile items = parts.journal().uploads().open(spec.id(), spec.tenant());
    boolean fits = false;
    try {
      if (firstItem == 0) {
        items.clear();
      } else if (firstItem > items.items()) {
        Optional<Job> known = answer(elsewhere);
        if (known.isPresent()) {
          return again(spec, known.get(), firstItem);
        }
        throw new JobException(
            Code.INVALID,
            "first_item: %d items of job %s are here, not %d"
                .formatted(items.items(), spec.id(), firstItem));
      }
      fits = true;
      return new Fresh(spec, items, items.items() - firstItem, elsewhere);
    } finally {
      if (!fits) {
        items.close();
      }
    }
  }

  /** Waits for the store where it is still to be opened; else there must be one now. */
  private void open() throws JobException {
    parts.stores().use();
    long begun = parts.clock().nanos();
    while (true) {
      boolean opening = parts.stores().isOpening();
      try {
        var unused = parts.stores().current();
        return;
      } catch (JobException e) {
        if (!opening || parts.clock().nanos() - begun >= OPENING_NANOS) {
          throw e;
        }
      }
      try {
        Thread.sleep(PAUSE_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new JobException(Code.UNAVAILABLE, "this node stops", e);
      }
    }
  }

  private void end(JobId id) {
    synchronized (comingIn) {
      comingIn.remove(id);
    }
  }

  private Again again(JobSpec spec, Job job, int items) throws JobException {
    if (!job.spec().isSameAs(spec)) {
      throw new JobException(
          Code.CONFLICT, "id: another job is called " + spec.id() + "; choose another");
    }
    return new Again(job, items);
  }

  /** Asks the store, meanwhile, for a job that was accepted while this node was away. */
  private FutureTask<Optional<Job>> ask(JobId id) throws JobException {
    JobStore store = parts.stores().current();
    FutureTask<Optional<Job>> asked =
        new FutureTask<>(() -> store.job(id).map(JobStore.Entry::job));
    parts.executor().execute(asked);
    return asked;
  }

  private static Optional<Job> answer(FutureTask<Optional<Job>> asked) throws JobException {
    try {
      return asked.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof JobException failure) {
        throw failure;
      }
      throw new IllegalStateException("the store broke", e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new JobException(Code.UNAVAILABLE, "this node stops", e);
    }
  }

  static JobException full(IOException e) {
    return new JobException(Code.FULL, "jobs: this node's disk took no more: " + e.getMessage(), e);
  }

  /** A submission that was accepted before, or sealed: what is sent again is not looked at. */
  private final class Again implements Upload {
    private final Job job;
    private int items;

    Again(Job job, int firstItem) {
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

  private final class Fresh implements Upload {
    private final JobSpec spec;
    private final ItemsFile items;
    private final FutureTask<Optional<Job>> elsewhere;
    private final JournalRoom.Growth growth = parts.journal().room().new Growth();
    private int skip;

    Fresh(JobSpec spec, ItemsFile items, int skip, FutureTask<Optional<Job>> elsewhere) {
      this.spec = spec;
      this.items = items;
      this.skip = skip;
      this.elsewhere = elsewhere;
    }

    @Override
    public void add(byte[] item) throws JobException {
      if (skip > 0) {
        skip--;
        return;
      }
      if (item.length > limits.itemBytes()) {
        throw new JobException(
            Code.TOO_LARGE,
            "item %d has %d bytes, and may have %d"
                .formatted(items.items(), item.length, limits.itemBytes()));
      }
      if (items.items() == Job.MAX_ITEMS || items.bytes() + item.length > limits.jobBytes()) {
        throw new JobException(
            Code.TOO_LARGE,
            "a job has at most %d items of %d bytes together; split it"
                .formatted(Job.MAX_ITEMS, limits.jobBytes()));
      }
      growth.add(item.length, items.items());
      try {
        items.add(item);
      } catch (IOException e) {
        throw full(e);
      }
    }

    @Override
    public JobStatus accept() throws JobException {
      if (items.items() == 0) {
        throw new JobException(Code.INVALID, "items: a job needs at least one");
      }
      parts.journal().room().require(items.items(), 0);
      Job job = new Job(spec, items.items(), parts.clock().millis());
      try {
        return JobAcceptor.this.accept(parts.journal().uploads().complete(job, items), elsewhere);
      } catch (IOException e) {
        throw full(e);
      }
    }

    @Override
    public void close() {
      try {
        items.close();
      } catch (IOException e) {
        // What was forced is there, and what was not is sent again.
      } finally {
        end(spec.id());
      }
    }
  }

  private JobStatus accept(JournalEntry entry, FutureTask<Optional<Job>> elsewhere)
      throws JobException, IOException {
    JobStore store = parts.stores().current();
    Job job = entry.job();
    try {
      copies.keep(store.site(), entry, parts.journal());
    } catch (JobException e) {
      // Others refuse it, too, if they have a job of that id.
      if (answer(elsewhere).isEmpty()) {
        throw e;
      }
    }
    Optional<Job> known = answer(elsewhere);
    if (known.isPresent()) {
      parts.journal().removeItems(job.id());
      return again(job.spec(), known.get(), job.items()).accept();
    }
    parts.executor().execute(() -> tell(store, job));
    return new JobStatus(job, State.RUNNING, 0, 0, 0, 0, List.of());
  }

  /** Accepts what was accepted or sealed before; the store knows it on return. */
  JobStatus acceptAgain(Job job) throws JobException {
    JobStore store = parts.stores().current();
    try {
      Optional<JournalEntry> here = parts.journal().entry(job.id());
      var unused =
          here.isPresent() ? copies.add(store, here.get(), parts.journal()) : store.add(job);
    } catch (IOException e) {
      throw full(e);
    }
    added.run();
    return statuses.of(store, store.job(job.id()).orElseGet(() -> JobStore.Entry.of(job)));
  }

  private void tell(JobStore store, Job job) {
    try {
      var unused = store.add(job);
      added.run();
    } catch (JobException e) {
      log.debug("jobs: job {} is told later: {}", job.id(), e.getMessage());
    }
  }
}
