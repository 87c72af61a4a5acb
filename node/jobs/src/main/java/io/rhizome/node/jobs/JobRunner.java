// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs what a site's jobs have to run, at this node: a few threads that each claim a slice and run
 * it (see {@link SliceRun}). Where the store goes away they stop at once, and what they had claimed
 * is claimed by others.
 */
public final class JobRunner implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(JobRunner.class);
  private static final int THREADS = 2;
  private static final long LEASE_NANOS = TimeUnit.SECONDS.toNanos(20);
  private static final long IDLE_MILLIS = 500;

  private final JobContext parts;
  private final ItemRunner items;
  private final ItemMemory memory = new ItemMemory();
  private final ClaimQueue claims;
  private final List<Thread> threads = new ArrayList<>();
  private final Semaphore wake = new Semaphore(0);
  private volatile boolean closed;

  /**
   * Runs that site's jobs; {@link #start} begins.
   *
   * @param conditions what must hold before items begin here
   */
  public JobRunner(JobContext parts, ItemRunner items, StartConditions conditions) {
    this.parts = parts;
    this.items = items;
    StartConditions room = job -> parts.journal().room().objection();
    this.claims = new ClaimQueue(parts.self(), parts.open(), room.and(conditions), LEASE_NANOS);
    for (int i = 0; i < THREADS; i++) {
      threads.add(new JobThread(this::work, "jobs-" + i));
    }
  }

  /** Begins to run. */
  public void start() {
    threads.forEach(Thread::start);
  }

  /** Looks for work at once. Any thread. */
  public void wake() {
    wake.release(THREADS);
  }

  /** Why a job's items wait, as far as this node tried them or may not begin them. */
  public List<String> waiting(Job job) {
    return claims.waiting(job);
  }

  private void work() {
    while (!closed) {
      boolean found = false;
      try {
        found = step();
      } catch (JobException e) {
        log.debug("jobs: {}", e.getMessage());
      } catch (IOException | RuntimeException e) {
        log.warn("jobs: a slice could not be run: {}", e.getMessage(), e);
      } catch (InterruptedException e) {
        // Only close() interrupts this thread, to end it. Its slice is claimed by another node once
        // the
        // lease has run out.
        return;
      }
      if (!found) {
        rest();
      }
    }
  }

  private void rest() {
    try {
      var unused = wake.tryAcquire(IDLE_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      closed = true;
    }
  }

  private boolean step() throws JobException, IOException, InterruptedException {
    JobStore store = parts.stores().current();
    Optional<ClaimQueue.Claim> claimed = claims.next(System.nanoTime(), store);
    if (claimed.isEmpty()) {
      return false;
    }
    ClaimQueue.Claim claim = claimed.get();
    JobId job = claim.slice().job();
    SliceRun run = new SliceRun(parts, items, memory, store, claim);
    try {
      run.run()
          .ifPresentOrElse(
              why -> claims.onLater(job, why, System.nanoTime()), () -> claims.onDone(job));
    } catch (JobException | IOException | RuntimeException e) {
      // Another node may fare better with it.
      if (run.release()) {
        claims.onLater(job, String.valueOf(e.getMessage()), System.nanoTime());
      }
      throw e;
    } finally {
      claims.onEnd(claim.slice());
    }
    return true;
  }

  /** Forgets what it knew of jobs that are no more. */
  void retain(Set<JobId> jobs) {
    claims.retain(jobs);
    memory.retain(jobs);
  }

  @Override
  public void close() {
    closed = true;
    threads.forEach(Thread::interrupt);
    for (Thread thread : threads) {
      try {
        thread.join(TimeUnit.SECONDS.toMillis(5));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
