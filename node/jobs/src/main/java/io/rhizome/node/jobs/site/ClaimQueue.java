// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.gossip.Backoff;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Site;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceState;
import io.rhizome.node.jobs.journal.JournalEntry;
import io.rhizome.node.jobs.site.FreeSlices.Free;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the next slice for this node to claim. Considers running jobs whose items are stored here
 * and whose start conditions hold, the most urgent first. Nodes start at different slices to avoid
 * contention. A job with a plan starts with its {@link SampleSlices}.
 *
 * <p>Jobs queue only behind those with the same {@link Market#pool}, so a slow or stuck engine
 * delays no job for another.
 *
 * <p>A job whose items could not run backs off. A finished job is skipped until it is retried. A
 * slice that this node owns but does not run, after a crash or a failed write, is reclaimed at the
 * next read; see {@link FreeSlices}. Time is passed in. Thread-safe.
 */
final class ClaimQueue {
  /** Two, so that the workers have items while one slice stores its results. */
  static final int SLICES_PER_POOL = 2;

  private static final long IDLE_NANOS = 200_000_000L;
  private static final long BUSY_NANOS = 50_000_000L;
  private static final long STALE_NANOS = 1_000_000_000L;
  private static final Backoff PAUSE_NANOS = new Backoff(500_000_000L, 10_000_000_000L);
  private static final int MAX_CANDIDATES = 256;

  /** Further large jobs are read again at each scan. */
  private static final int MAX_CACHED_JOBS = 16;

  /** Lets one call pass over all slices of a cached read, if other nodes took them meanwhile. */
  private static final int MAX_REJECTED_CLAIMS = 2 * FreeSlices.MAX_SLICES;

  private final String self;
  private final OpenJobs jobs;
  private final StartConditions conditions;
  private final Market market;
  private final Leases leases;
  private final Map<Set<String>, Deque<Candidate>> candidates = new LinkedHashMap<>();
  private final Map<JobId, Pause> backoffs = new TreeMap<>();

  /** The pool of each slice that this node runs. */
  private final Map<Slice, Set<String>> running = new HashMap<>();

  /** The pools that the last scan left out because they were full. */
  private final Set<Set<String>> skipped = new HashSet<>();

  /** The free slices of large jobs, from which each scan refills {@link #candidates}. */
  private final Map<JobId, FreeSlices> cachedSlices = new HashMap<>();

  private @Nullable Site site;
  private long scannedNanos;
  private boolean scanned;
  private boolean idle;

  /** A slice that may be claimed. */
  private record Candidate(
      JournalEntry entry, Slice slice, SliceState state, Set<String> pool, long seenNanos) {}

  /** The reason and duration of a job's backoff. */
  private record Pause(String why, long untilNanos, long lengthNanos) {}

  /**
   * A slice that this node has claimed.
   *
   * @param followsLoss true if the claim before this one was lost, not released
   */
  record Claim(
      JournalEntry entry, Slice slice, SliceState state, Set<String> pool, boolean followsLoss) {}

  ClaimQueue(
      String self, OpenJobs jobs, StartConditions conditions, Market market, long leaseNanos) {
    this.self = self;
    this.jobs = jobs;
    this.conditions = conditions;
    this.market = market;
    this.leases = new Leases(leaseNanos);
  }

  /** Claims the next slice, if there is one; {@link #onEnd} must follow. */
  Optional<Claim> next(long nowNanos, JobStore store) throws JobException {
    JobId rejected = null;
    for (int rejections = 0; rejections < MAX_REJECTED_CLAIMS; rejections++) {
      Candidate candidate = candidate(nowNanos, store, rejected);
      if (candidate == null) {
        return Optional.empty();
      }
      Optional<SliceState> mine = Optional.empty();
      try {
        mine = store.change(candidate.slice(), SliceChange.claim(self, candidate.state()));
      } finally {
        if (mine.isEmpty()) {
          onEnd(candidate.slice());
        }
      }
      if (mine.isPresent()) {
        boolean followsLoss = candidate.state().phase() == SliceState.Phase.CLAIMED;
        return Optional.of(
            new Claim(
                candidate.entry(), candidate.slice(), mine.get(), candidate.pool(), followsLoss));
      }
      rejected = candidate.slice().job();
    }
    return Optional.empty();
  }

  /** Returns the number of claims that have not ended yet. */
  synchronized int running() {
    return running.size();
  }

  synchronized boolean runsOn(Set<String> pool) {
    return running.containsValue(pool);
  }

  /** Records that this node stopped running the slice, whatever the outcome. */
  synchronized void onEnd(Slice slice) {
    running.remove(slice);
  }

  /** After a rejected claim, the rest of that job's read follows without a pause. */
  private synchronized @Nullable Candidate candidate(
      long nowNanos, JobStore store, @Nullable JobId rejected) throws JobException {
    Site now = store.site();
    if (!now.equals(site)) {
      site = now;
      cachedSlices.clear();
      candidates.clear();
      scanned = false;
    }
    Candidate next = poll(nowNanos);
    FreeSlices rest = rejected == null ? null : cachedSlices.get(rejected);
    long pause = idle ? IDLE_NANOS : BUSY_NANOS;
    if (next == null
        && (!scanned
            || (rest != null && !rest.isEmpty())
            || nowNanos - scannedNanos >= pause
            || skipped.stream().anyMatch(this::hasRoom))) {
      scan(nowNanos, store);
      scannedNanos = nowNanos;
      scanned = true;
      next = poll(nowNanos);
      idle = next == null;
    }
    return next;
  }

  /** Returns the next candidate that may still start, and marks it as running. */
  private @Nullable Candidate poll(long nowNanos) {
    for (Deque<Candidate> queue : candidates.values()) {
      while (!queue.isEmpty() && hasRoom(queue.element().pool())) {
        Candidate next = queue.remove();
        if (nowNanos - next.seenNanos() < STALE_NANOS
            && mayBegin(next.entry().job())
            && running.putIfAbsent(next.slice(), next.pool()) == null) {
          conditions.onClaim(next.entry().job());
          FreeSlices free = cachedSlices.get(next.slice().job());
          if (free != null) {
            free.onTried(next.slice().number());
          }
          return next;
        }
      }
    }
    return null;
  }

  private boolean hasRoom(Set<String> pool) {
    return Collections.frequency(running.values(), pool) < SLICES_PER_POOL;
  }

  private boolean mayBegin(Job job) {
    return conditions.whyNot(job).isEmpty();
  }

  /** Finds candidates for each pool that has room. */
  private void scan(long nowNanos, JobStore store) throws JobException {
    List<OpenJobs.Open> open = new ArrayList<>(jobs.list(store));
    open.removeIf(each ->
        each.entry().cancelled()
            || isBackingOff(each.job().id(), nowNanos)
            || !mayBegin(each.job()));
    open.sort(Comparator.comparing(OpenJobs.Open::job, Job.MOST_URGENT_FIRST));
    candidates.values().removeIf(Deque::isEmpty);
    skipped.clear();
    running.values().stream().filter(pool -> !hasRoom(pool)).forEach(skipped::add);
    cachedSlices.values().removeIf(free -> !free.isReusable(nowNanos));
    Map<Set<String>, List<Candidate>> toSteal = new HashMap<>();
    for (OpenJobs.Open each : open) {
      Set<String> pool = market.pool(each.job().spec());
      if (skipped.contains(pool) || queue(pool).size() >= MAX_CANDIDATES) {
        continue;
      }
      FreeSlices free = freeSlices(nowNanos, store, each);
      Function<Free, Candidate> toCandidate =
          slice ->
              new Candidate(
                  each.items(), each.job().slice(slice.number()), slice.state(), pool, nowNanos);
      Deque<Candidate> queue = queue(pool);
      free.own(MAX_CANDIDATES - queue.size()).stream().map(toCandidate).forEach(queue::add);
      List<Free> last = free.toSteal(MAX_CANDIDATES);
      if (!last.isEmpty()) {
        toSteal.put(pool, last.stream().map(toCandidate).toList());
      }
    }
    toSteal.forEach((pool, last) -> {
      if (queue(pool).isEmpty()) {
        queue(pool).addAll(last);
      }
    });
  }

  private FreeSlices freeSlices(long nowNanos, JobStore store, OpenJobs.Open open)
      throws JobException {
    FreeSlices free = cachedSlices.get(open.job().id());
    if (free != null && free.isOf(open.entry())) {
      return free;
    }
    cachedSlices.remove(open.job().id());
    return read(nowNanos, store, open);
  }

  /**
   * Reads a job's slices, and closes it if all are done. Its sample counts as this node's own. No
   * read is kept until the sample is done, because another node may release a part of it.
   */
  private FreeSlices read(long nowNanos, JobStore store, OpenJobs.Open open) throws JobException {
    Job job = open.job();
    List<String> present = new ArrayList<>(store.site().present());
    int nodes = Math.max(1, present.size());
    int own = Math.max(0, present.indexOf(self));
    present.remove(self); // Own claims are judged by local state instead.
    int share = Math.floorMod(own - job.id().text().hashCode(), nodes);
    List<SliceState> states = store.slices(job);
    boolean sampling =
        JobScheduler.isPlanned(market, job.spec()) && !SampleSlices.isDone(open.items(), states);
    List<Integer> sample = sampling ? SampleSlices.open(open.items(), states) : List.of();
    FreeSlices free = new FreeSlices(open.entry(), nowNanos);
    sample.forEach(number -> free.addOwn(number, states.get(number)));
    for (int number = 0; number < states.size(); number++) {
      Slice slice = job.slice(number);
      SliceState state = states.get(number);
      if (!running.containsKey(slice)
          && leases.isFree(nowNanos, slice, state, present)
          && !sample.contains(number)) {
        if (number % nodes == share) {
          free.addOwn(number, state);
        } else {
          free.addOfOthers(number, state);
        }
      }
    }
    if (states.stream().allMatch(state -> state.phase() == SliceState.Phase.DONE)) {
      jobs.onDone(open.entry());
    } else if (!sampling && free.isReusable(nowNanos) && cachedSlices.size() < MAX_CACHED_JOBS) {
      cachedSlices.put(job.id(), free);
    }
    return free;
  }

  private Deque<Candidate> queue(Set<String> pool) {
    return candidates.computeIfAbsent(pool, first -> new ArrayDeque<>());
  }

  private boolean isBackingOff(JobId job, long nowNanos) {
    Pause backoff = backoffs.get(job);
    return backoff != null && nowNanos - backoff.untilNanos() < 0;
  }

  /** Resets the job's backoff after a finished slice. */
  synchronized void onDone(JobId job) {
    backoffs.remove(job);
  }

  /** Backs off exponentially from a job whose items could not run. */
  synchronized void onLater(JobId job, String why, long nowNanos) {
    Pause before = backoffs.get(job);
    long length = PAUSE_NANOS.next(before == null ? 0 : before.lengthNanos());
    backoffs.put(job, new Pause(why, nowNanos + length, length));
    cachedSlices.remove(job);
    candidates.values().forEach(queue -> queue.removeIf(each -> each.slice().job().equals(job)));
  }

  /**
   * Returns why a job's items wait: unmet start conditions, the last temporary failure, or other
   * jobs.
   */
  synchronized List<String> waiting(Job job) {
    List<String> reasons = new ArrayList<>();
    conditions.whyNot(job).ifPresent(reasons::add);
    Pause backoff = backoffs.get(job.id());
    if (backoff != null) {
      reasons.add(backoff.why());
    }
    if (reasons.isEmpty()
        && running.keySet().stream().noneMatch(slice -> slice.job().equals(job.id()))
        && !hasRoom(market.pool(job.spec()))) {
      reasons.add("other jobs use the workers of its model");
    }
    return reasons;
  }

  /** Drops the state of all other jobs. */
  synchronized void retain(Set<JobId> ids) {
    leases.retain(ids);
    backoffs.keySet().retainAll(ids);
    cachedSlices.keySet().retainAll(ids);
    candidates.values().forEach(queue -> queue.removeIf(each -> !ids.contains(each.slice().job())));
  }
}
