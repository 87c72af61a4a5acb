// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.gossip.Backoff;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceState;
import io.rhizome.node.jobs.journal.JournalEntry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the next slice for this node to claim. Considers running jobs whose items are stored here
 * and whose start conditions hold, the most urgent first. Nodes start at different slices to avoid
 * contention.
 *
 * <p>A job whose items could not run backs off. A finished job is skipped until it is retried. A
 * slice that this node owns but does not run, after a crash or a failed write, is reclaimed at
 * once. Time is passed in. Thread-safe.
 */
final class ClaimQueue {
  private static final long IDLE_NANOS = 200_000_000L;
  private static final long BUSY_NANOS = 50_000_000L;
  private static final long STALE_NANOS = 1_000_000_000L;
  private static final Backoff PAUSE_NANOS = new Backoff(500_000_000L, 10_000_000_000L);
  private static final int MAX_CANDIDATES = 256;

  private final String self;
  private final OpenJobs jobs;
  private final StartConditions conditions;
  private final Leases leases;
  private final Deque<Candidate> candidates = new ArrayDeque<>();
  private final Map<JobId, Pause> backoffs = new TreeMap<>();
  private final Set<Slice> running = new HashSet<>();

  private long generation = -1;
  private long scannedNanos;
  private boolean scanned;
  private boolean idle;

  /** A slice that may be claimed. */
  private record Candidate(JournalEntry entry, Slice slice, SliceState state) {}

  /** The reason and duration of a job's backoff. */
  private record Pause(String why, long untilNanos, long lengthNanos) {}

  /** A slice that this node has claimed. */
  record Claim(JournalEntry entry, Slice slice, SliceState state) {}

  ClaimQueue(String self, OpenJobs jobs, StartConditions conditions, long leaseNanos) {
    this.self = self;
    this.jobs = jobs;
    this.conditions = conditions;
    this.leases = new Leases(leaseNanos);
  }

  /** Claims the next slice, if there is one; {@link #onEnd} must follow. */
  Optional<Claim> next(long nowNanos, JobStore store) throws JobException {
    while (true) {
      Candidate candidate = candidate(nowNanos, store);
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
        return Optional.of(new Claim(candidate.entry(), candidate.slice(), mine.get()));
      }
    }
  }

  /** Returns whether a claim has not ended yet. */
  synchronized boolean isBusy() {
    return !running.isEmpty();
  }

  /** Records that this node stopped running the slice, whatever the outcome. */
  synchronized void onEnd(Slice slice) {
    running.remove(slice);
  }

  private synchronized @Nullable Candidate candidate(long nowNanos, JobStore store)
      throws JobException {
    long now = store.site().generation();
    if (now != generation) {
      generation = now;
      candidates.clear();
      scanned = false;
    }
    if (scanned && nowNanos - scannedNanos >= STALE_NANOS) {
      candidates.clear();
    }
    long pause = idle ? IDLE_NANOS : BUSY_NANOS;
    if (candidates.isEmpty() && (!scanned || nowNanos - scannedNanos >= pause)) {
      scan(nowNanos, store);
      scannedNanos = nowNanos;
      scanned = true;
      idle = candidates.isEmpty();
    }
    return poll();
  }

  /** Returns the next candidate that may still start, and marks it as running. */
  private @Nullable Candidate poll() {
    Candidate next = candidates.poll();
    while (next != null && !(mayBegin(next.entry().job()) && running.add(next.slice()))) {
      next = candidates.poll();
    }
    if (next != null) {
      conditions.onClaim(next.entry().job());
    }
    return next;
  }

  private boolean mayBegin(Job job) {
    return conditions.whyNot(job).isEmpty();
  }

  private void scan(long nowNanos, JobStore store) throws JobException {
    List<OpenJobs.Open> open = new ArrayList<>(jobs.list(store));
    open.removeIf(
        each ->
            each.entry().cancelled()
                || isBackingOff(each.job().id(), nowNanos)
                || !mayBegin(each.job()));
    open.sort(Comparator.comparing(OpenJobs.Open::job, Job.MOST_URGENT_FIRST));
    List<Candidate> others = new ArrayList<>();
    for (OpenJobs.Open each : open) {
      if (scan(nowNanos, store, each.items(), others)) {
        jobs.onDone(each.entry());
      }
      if (candidates.size() == MAX_CANDIDATES) {
        return;
      }
    }
    if (candidates.isEmpty() && !others.isEmpty()) {
      // Steal from the back, because the preferred node works from the front.
      candidates.add(others.get(others.size() - 1));
    }
  }

  /**
   * Collects a job's free slices: this node's share as candidates, and the rest in {@code others}.
   *
   * @return whether all slices are done
   */
  private boolean scan(long nowNanos, JobStore store, JournalEntry entry, List<Candidate> others)
      throws JobException {
    List<String> present = new ArrayList<>(store.site().present());
    int nodes = Math.max(1, present.size());
    int own = Math.max(0, present.indexOf(self));
    present.remove(self); // Own claims are judged by local state instead.
    int share = Math.floorMod(own - entry.job().id().text().hashCode(), nodes);
    boolean isDone = true;
    int number = 0;
    for (SliceState state : store.slices(entry.job())) {
      Slice slice = entry.job().slice(number++);
      isDone &= state.phase() == SliceState.Phase.DONE;
      if (!running.contains(slice) && leases.isFree(nowNanos, slice, state, present)) {
        Candidate candidate = new Candidate(entry, slice, state);
        if (slice.number() % nodes != share) {
          others.add(candidate);
        } else if (candidates.size() < MAX_CANDIDATES) {
          candidates.add(candidate);
        }
      }
    }
    return isDone;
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
    candidates.removeIf(candidate -> candidate.slice().job().equals(job));
  }

  /** Returns why a job's items wait: unmet start conditions and the last temporary failure. */
  synchronized List<String> waiting(Job job) {
    List<String> reasons = new ArrayList<>();
    conditions.whyNot(job).ifPresent(reasons::add);
    Pause backoff = backoffs.get(job.id());
    if (backoff != null) {
      reasons.add(backoff.why());
    }
    return reasons;
  }

  /** Drops the state of all other jobs. */
  synchronized void retain(Set<JobId> ids) {
    leases.retain(ids);
    backoffs.keySet().retainAll(ids);
    candidates.removeIf(candidate -> !ids.contains(candidate.slice().job()));
  }
}
