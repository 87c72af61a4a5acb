// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Bill;
import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Site;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceResults;
import io.rhizome.node.jobs.SliceState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** An in-memory store whose membership the test controls. */
public final class MemoryJobStore implements JobStore {
  private final SortedMap<JobId, Entry> jobs = new TreeMap<>();
  private final Map<String, SliceState> slices = new TreeMap<>();
  private final Map<String, List<ItemResult>> results = new TreeMap<>();
  private final Map<JobId, String> bills = new TreeMap<>();
  private final Map<JobId, String> embedders = new TreeMap<>();
  private Site site;
  private @Nullable List<Entry> old;
  private boolean breaks;
  private int sliceReads;

  /** Starts with all given nodes live. */
  public MemoryJobStore(String... nodes) {
    this.site = new Site(1, new TreeSet<>(List.of(nodes)), new TreeSet<>(List.of(nodes)));
  }

  synchronized void present(String... nodes) {
    site = new Site(site.generation(), new TreeSet<>(List.of(nodes)), site.all());
  }

  public synchronized void setBaseline(SortedSet<String> nodes) {
    site = new Site(site.generation(), nodes, nodes);
  }

  /** Starts a new generation without progress or results. */
  synchronized void beginAnew() {
    site = new Site(site.generation() + 1, site.present(), site.all());
    slices.clear();
    results.clear();
  }

  /** Makes the next change take effect but report a failure. */
  synchronized void breakAfterChange() {
    breaks = true;
  }

  /** Freezes the listing that {@link #recentJobs} returns. */
  synchronized void keepList() {
    old = jobs();
  }

  @Override
  public synchronized boolean add(Entry entry) throws JobException {
    Job job = entry.job();
    Entry other = jobs.putIfAbsent(job.id(), entry);
    if (other != null && !other.job().spec().equals(job.spec())) {
      throw new JobException(JobException.Code.CONFLICT, "id");
    }
    if (other != null && entry.cancels(other)) {
      cancel(job, true);
    }
    return other == null;
  }

  @Override
  public synchronized Optional<Entry> job(JobId id) {
    return Optional.ofNullable(jobs.get(id));
  }

  @Override
  public synchronized List<Entry> jobs() {
    return List.copyOf(jobs.values());
  }

  @Override
  public synchronized List<Entry> recentJobs() {
    return old == null ? jobs() : old;
  }

  @Override
  public synchronized void cancel(Job job, boolean cancelled) {
    jobs.computeIfPresent(job.id(), (id, entry) -> entry.cancelled(cancelled));
  }

  @Override
  public synchronized List<List<SliceState>> slices(List<Job> jobs) {
    sliceReads += jobs.size();
    return jobs.stream().map(this::states).toList();
  }

  /** Returns how often all slices of a job were read. */
  synchronized int sliceReads() {
    return sliceReads;
  }

  private List<SliceState> states(Job job) {
    List<SliceState> states = new ArrayList<>();
    for (int i = 0; i < job.slices(); i++) {
      states.add(slices.getOrDefault(key(job.slice(i)), SliceState.NEW));
    }
    return states;
  }

  @Override
  public synchronized Optional<SliceState> change(Slice slice, SliceChange change)
      throws JobException {
    Optional<SliceState> after = slices.getOrDefault(key(slice), SliceState.NEW).after(change);
    after.ifPresent(state -> slices.put(key(slice), state));
    if (breaks) {
      breaks = false;
      throw new JobException(JobException.Code.UNAVAILABLE, "no answer");
    }
    return after;
  }

  @Override
  public synchronized void storeResults(Slice slice, List<ItemResult> kept) {
    results.merge(key(slice), kept, SliceResults::merge);
  }

  @Override
  public synchronized List<ItemResult> results(Slice slice) {
    return results.getOrDefault(key(slice), List.of());
  }

  @Override
  public synchronized void dropFailed(Slice slice) {
    results.computeIfPresent(key(slice), (key, all) -> SliceResults.successful(all));
  }

  @Override
  public synchronized List<Bill> bills(List<Job> of) {
    return of.stream().map(job -> Bill.decode(job, bills.getOrDefault(job.id(), ""))).toList();
  }

  @Override
  public synchronized void addToBill(Job job, Bill more) {
    bills.put(job.id(), bills(List.of(job)).get(0).plus(more).encode(job));
  }

  @Override
  public synchronized Optional<String> embedder(Job job) {
    return Optional.ofNullable(embedders.get(job.id()));
  }

  @Override
  public synchronized String keepEmbedder(Job job, String embedder) {
    return embedders.computeIfAbsent(job.id(), first -> embedder);
  }

  @Override
  public synchronized void remove(Job job) {
    embedders.remove(job.id());
    bills.remove(job.id());
    jobs.remove(job.id());
    slices.keySet().removeIf(key -> key.startsWith(job.id().text() + "/"));
    results.keySet().removeIf(key -> key.startsWith(job.id().text() + "/"));
  }

  @Override
  public synchronized Site site() {
    return site;
  }

  private static String key(Slice slice) {
    return slice.job().text() + "/" + slice.number();
  }
}
