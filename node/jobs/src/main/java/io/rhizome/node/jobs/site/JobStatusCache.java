// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobForecast;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.JobStatus.State;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.site.SiteJobs.Reasons;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;

/**
 * Reads job statuses, and explains those of running jobs. The status of a finished job is cached
 * until the job is retried or the store's generation changes. Thread-safe.
 */
final class JobStatusCache {
  private final Reasons reasons;
  private final Function<Job, JobForecast> outlooks;
  private final Map<JobStore.Entry, JobStatus> done = new HashMap<>();
  private long generation = -1;

  JobStatusCache(Reasons reasons, Function<Job, JobForecast> outlooks) {
    this.outlooks = outlooks;
    this.reasons = reasons;
  }

  /** Returns the statuses of all jobs, in the given order. */
  List<JobStatus> of(JobStore store, List<JobStore.Entry> entries) throws JobException {
    Map<JobStore.Entry, JobStatus> found = known(store, entries);
    List<JobStore.Entry> others =
        entries.stream().filter(entry -> !found.containsKey(entry)).toList();
    List<JobStatus> read = store.statuses(others);
    for (int i = 0; i < others.size(); i++) {
      found.put(others.get(i), explain(read.get(i)));
    }
    keep(found);
    return entries.stream().map(entry -> Objects.requireNonNull(found.get(entry))).toList();
  }

  /** Returns the cached statuses of the given jobs and evicts all others. */
  private Map<JobStore.Entry, JobStatus> known(JobStore store, List<JobStore.Entry> entries) {
    synchronized (done) {
      long now = store.site().generation();
      if (now != generation) {
        // A restarted store may have lost results.
        done.clear();
        generation = now;
      }
      done.keySet().retainAll(new HashSet<>(entries));
      return new HashMap<>(done);
    }
  }

  private void keep(Map<JobStore.Entry, JobStatus> found) {
    synchronized (done) {
      found.forEach((entry, status) -> {
        if (status.state() == State.DONE && isSettled(status)) {
          done.put(entry, status);
        }
      });
    }
  }

  /** A bill may lag behind the last results by a moment. */
  private static boolean isSettled(JobStatus status) {
    return status.bill().sites().isEmpty()
        || status.bill().total().items() >= status.done() - status.failed();
  }

  /** Reads one job's status, bypassing the cache. */
  JobStatus of(JobStore store, JobStore.Entry entry) throws JobException {
    return explain(store.statuses(List.of(entry)).get(0));
  }

  private JobStatus explain(JobStatus status) {
    return status.state() == State.RUNNING
        ? status.explained(reasons.of(status.job()), outlooks.apply(status.job()))
        : status;
  }
}
