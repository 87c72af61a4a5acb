// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobLoop;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.block.BlockPace;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the site's jobs on this node. Each of a few threads claims a slice and runs it (see {@link
 * SliceRun}). If all are busy, one more looks for jobs with other workers. If the store becomes
 * unavailable, the threads stop working and other nodes claim their slices.
 */
public final class JobRunner implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(JobRunner.class);

  /** Enough for eight pools of workers at a time. */
  private static final int MAX_THREADS = 8 * ClaimQueue.SLICES_PER_POOL;

  private static final long LEASE_NANOS = TimeUnit.SECONDS.toNanos(20);
  private static final Duration IDLE_PAUSE = Duration.ofMillis(500);
  private static final Duration END_LIMIT = Duration.ofSeconds(5);

  private final JobContext context;
  private final ItemRunner items;
  private final ItemMemory nodeMemory = new ItemMemory();

  /** Each pool has its own budget, because a stuck engine keeps that of its items. */
  private final Map<Set<String>, ItemMemory> memories = new ConcurrentHashMap<>();

  private final ItemFaults faults = new ItemFaults();
  private final BlockPace pace = new BlockPace();
  private final ClaimQueue claims;
  private final List<JobLoop> loops = new ArrayList<>();

  /** The number of {@link #loops} that run while the store is open. */
  private final AtomicInteger threads = new AtomicInteger(ClaimQueue.SLICES_PER_POOL);

  private volatile boolean closed;

  /**
   * Creates a runner, which is idle until {@link #start}.
   *
   * @param conditions must hold before items start on this node
   */
  public JobRunner(JobContext context, ItemRunner items, StartConditions conditions) {
    this.context = context;
    this.items = items;
    StartConditions room = job -> context.journal().room().denialReason();
    this.claims =
        new ClaimQueue(
            context.self(), context.open(), room.and(conditions), context.market(), LEASE_NANOS);
    for (int i = 0; i < MAX_THREADS; i++) {
      int index = i;
      loops.add(
          new JobLoop(
              "jobs-" + i,
              IDLE_PAUSE,
              this::work,
              () -> index < threads.get() && !context.stores().isClosed()));
    }
  }

  public void start() {
    loops.forEach(JobLoop::start);
  }

  /** Looks for work at once. Thread-safe. */
  public void wake() {
    loops.subList(0, threads.get()).forEach(JobLoop::wake);
  }

  /** Returns why a job's items wait on this node. */
  public List<String> waiting(Job job) {
    return claims.waiting(job);
  }

  /** Returns whether this node runs a slice now. */
  boolean isBusy() {
    return claims.running() > 0;
  }

  /** Runs slices until none is free. After an interruption, another node claims the slice. */
  private void work() throws JobException, InterruptedException {
    try {
      while (!closed && runNextSlice()) {
        context.stores().use();
      }
    } catch (IOException | RuntimeException e) {
      log.warn("jobs: a slice could not be run: {}", e.getMessage(), e);
    }
  }

  private boolean runNextSlice() throws JobException, IOException, InterruptedException {
    JobStore store = context.stores().current();
    Optional<ClaimQueue.Claim> claimed = claims.next(System.nanoTime(), store);
    if (claimed.isEmpty()) {
      context.billing().flush(store);
      return false;
    }
    ClaimQueue.Claim claim = claimed.get();
    JobId job = claim.slice().job();
    addThreadIfAllAreBusy();
    ItemMemory memory = memories.computeIfAbsent(claim.pool(), first -> nodeMemory.newPool());
    SliceRun run = new SliceRun(context, items, memory, faults, pace, store, claim);
    try {
      run.run()
          .ifPresentOrElse(why -> postpone(claim.entry().job(), why), () -> claims.onDone(job));
    } catch (JobException | IOException | RuntimeException e) {
      if (context.journal().entry(job).isEmpty()) {
        log.debug("jobs: job {} was deleted while its items ran", job);
        return true;
      }
      // Release the slice, because another node may succeed.
      if (run.release()) {
        postpone(claim.entry().job(), String.valueOf(e.getMessage()));
      }
      throw e;
    } finally {
      claims.onEnd(claim.slice());
    }
    return true;
  }

  private void addThreadIfAllAreBusy() {
    int count = threads.get();
    if (count < MAX_THREADS
        && claims.running() >= count
        && threads.compareAndSet(count, count + 1)) {
      loops.get(count).wake();
    }
  }

  private void postpone(Job job, String why) {
    claims.onLater(job.id(), why, System.nanoTime());
    context.schedulers().onRefusal(job);
  }

  /** Drops the state of all other jobs. */
  void retain(Set<JobId> jobs) {
    claims.retain(jobs);
    nodeMemory.retain(jobs);
    pace.retain(jobs);
    memories.keySet().removeIf(pool -> !claims.runsOn(pool));
  }

  @Override
  public void close() {
    closed = true;
    loops.forEach(JobLoop::abort);
    loops.forEach(loop -> loop.end(END_LIMIT));
  }
}
