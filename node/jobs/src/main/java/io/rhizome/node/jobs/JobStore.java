// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The port to the job state that a site's nodes share. A write returns once all replicas have it,
 * one per node and at most three. Calls block, normally for milliseconds, so they must not run on
 * an event loop. They fail with {@code UNAVAILABLE} in a minority partition and while the store
 * starts. Thread-safe.
 */
public interface JobStore {
  /** {@link #statuses} reads a batch once it has this many slices. A job is never split. */
  int BATCH_SLICES = 1_024;

  /**
   * A stored job.
   *
   * @param round the number of times the job was retried
   */
  record Entry(Job job, boolean cancelled, int round) {
    /** Returns the entry of a new job. */
    public static Entry of(Job job) {
      return new Entry(job, false, 0);
    }

    /** Returns whether this is an offloaded part that its origin site no longer needs. */
    public boolean isUnwanted() {
      return cancelled && !job.spec().source().site().isEmpty();
    }

    /** Returns whether this entry has a cancellation that the other has neither seen nor undone. */
    public boolean cancels(Entry other) {
      return cancelled && !other.cancelled && other.round <= round;
    }

    /** Returns a cancelled copy, or a resumed copy in the next round. */
    public Entry cancelled(boolean now) {
      return new Entry(job, now, now ? round : round + 1);
    }
  }

  /**
   * Adds a job.
   *
   * @return false if the same job was added before
   * @throws JobException {@code CONFLICT} if a different job has the id
   */
  default boolean add(Job job) throws JobException {
    return add(Entry.of(job));
  }

  /**
   * Like {@link #add(Job)}, for an entry of an earlier store. A job that exists is cancelled if the
   * entry {@link Entry#cancels} it.
   */
  boolean add(Entry entry) throws JobException;

  /** Returns the job, if it exists. */
  Optional<Entry> job(JobId id) throws JobException;

  /** All jobs, ordered by id. */
  List<Entry> jobs() throws JobException;

  /**
   * Returns the jobs that the last listing skipped because a newer release stored them in an
   * unknown format. Callers must leave them untouched. Does not block.
   */
  default Set<JobId> unread() {
    return Set.of();
  }

  /**
   * Returns a listing that may be a few seconds old, and the same instance until it is refreshed.
   * Meant for pollers, because listing ten thousand jobs loads every node.
   */
  default List<Entry> recentJobs() throws JobException {
    return jobs();
  }

  /** Cancels or resumes a job. */
  void cancel(Job job, boolean cancelled) throws JobException;

  /** The state of each of a job's slices, by number. */
  default List<SliceState> slices(Job job) throws JobException {
    return slices(List.of(job)).get(0);
  }

  /** Returns the slice states of several jobs, in order. Cheaper than one call per job. */
  List<List<SliceState>> slices(List<Job> jobs) throws JobException;

  /** Applies a change atomically. Returns the new state, or empty if the change is stale. */
  Optional<SliceState> change(Slice slice, SliceChange change) throws JobException;

  /** Stores results that are in item order. An item's existing result is never replaced. */
  void storeResults(Slice slice, List<ItemResult> results) throws JobException;

  /** Returns a slice's existing results, ordered by item. */
  List<ItemResult> results(Slice slice) throws JobException;

  /** Deletes a slice's failed results, so that those items can run again. */
  void dropFailed(Slice slice) throws JobException;

  /** Returns the bills of several jobs, in order. */
  List<Bill> bills(List<Job> jobs) throws JobException;

  /** Returns the statuses of several jobs, in order, without reasons and estimates. */
  default List<JobStatus> statuses(List<Entry> entries) throws JobException {
    List<JobStatus> found = new ArrayList<>();
    while (found.size() < entries.size()) {
      List<Job> batch = new ArrayList<>();
      for (int i = found.size(), count = 0; i < entries.size() && count < BATCH_SLICES; i++) {
        batch.add(entries.get(i).job());
        count += entries.get(i).job().slices();
      }
      List<List<SliceState>> slices = slices(batch);
      List<Bill> bills = bills(batch);
      for (int i = 0; i < batch.size(); i++) {
        found.add(JobStatus.of(entries.get(found.size()), slices.get(i), bills.get(i)));
      }
    }
    return found;
  }

  /** Adds to a job's bill atomically. */
  void addToBill(Job job, Bill more) throws JobException;

  /** Returns the embedder of a job's vectors, as {@link Embedders} describes it. */
  Optional<String> embedder(Job job) throws JobException;

  /** Gives a job an embedder atomically, unless it has one. Returns the one that it then has. */
  String keepEmbedder(Job job, String embedder) throws JobException;

  /** Deletes a job with its slices, results, bill and embedder. */
  void remove(Job job) throws JobException;

  /** Returns the current membership of the store. Does not block. */
  Site site();
}
