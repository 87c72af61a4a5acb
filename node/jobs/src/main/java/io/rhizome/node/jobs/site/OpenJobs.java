// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.journal.Journal;
import io.rhizome.node.jobs.journal.JournalEntry;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Tracks the unfinished jobs whose items are stored here, including cancelled ones. Listing ten
 * thousand jobs costs more than claiming their open slices. This class therefore uses the store's
 * cached listing and looks up newer journal entries one by one. Cancellations and retries are seen
 * with a delay. Thread-safe.
 */
public final class OpenJobs {
  /** The maximum number of single lookups per call. */
  private static final int MAX_LOOKUPS = 64;

  private final Journal journal;
  private final Map<JobId, Open> open = new HashMap<>();

  /** Jobs that are here, but that the store did not know yet. */
  private final Set<JobId> unknown = new HashSet<>();

  /** Finished jobs, with the round in which they finished. */
  private final Map<JobId, Integer> done = new HashMap<>();

  private List<JobStore.Entry> listed = List.of();
  private long generation = -1;
  private long arrived;

  /** An unfinished job. */
  record Open(JobStore.Entry entry, JournalEntry items) {
    Job job() {
      return items.job();
    }
  }

  OpenJobs(Journal journal) {
    this.journal = journal;
  }

  /** Returns the open jobs in no particular order. */
  @SuppressWarnings("ReferenceEquality") // A new instance signals a new listing.
  synchronized List<Open> list(JobStore store) throws JobException {
    long now = store.site().generation();
    List<JobStore.Entry> all = store.recentJobs();
    if (now != generation) {
      // A restarted store may have lost results.
      done.clear();
      generation = now;
    }
    Journal.Arrivals arrivals = journal.arrivedAfter(arrived);
    arrived = arrivals.last();
    unknown.addAll(arrivals.jobs());
    if (all != listed) {
      listed = all;
      replace(all);
    }
    unknown.removeIf(id -> journal.entry(id).isEmpty());
    open.keySet().removeIf(id -> journal.entry(id).isEmpty());
    lookUpUnknownJobs(store);
    return List.copyOf(open.values());
  }

  private void replace(List<JobStore.Entry> all) {
    // The listing may lack jobs that arrived while it was built.
    unknown.addAll(open.keySet());
    open.clear();
    Set<JobId> ids = new HashSet<>();
    for (JobStore.Entry entry : all) {
      ids.add(entry.job().id());
      add(entry);
    }
    unknown.removeAll(ids);
    done.keySet().retainAll(ids);
  }

  private void lookUpUnknownJobs(JobStore store) throws JobException {
    int asked = 0;
    for (Iterator<JobId> ids = unknown.iterator(); ids.hasNext() && asked < MAX_LOOKUPS; asked++) {
      Optional<JobStore.Entry> entry = store.job(ids.next());
      if (entry.isPresent()) {
        ids.remove();
        add(entry.get());
      }
    }
  }

  /** Adds a job, unless it is finished or its items are not stored here. */
  private void add(JobStore.Entry entry) {
    if (!Objects.equals(done.get(entry.job().id()), entry.round())) {
      journal
          .entry(entry.job().id())
          .filter(items -> items.job().equals(entry.job()))
          .ifPresent(items -> open.put(items.job().id(), new Open(entry, items)));
    }
  }

  /** Excludes a finished job until it is retried. */
  synchronized void onDone(JobStore.Entry entry) {
    done.put(entry.job().id(), entry.round());
    open.remove(entry.job().id());
  }
}
