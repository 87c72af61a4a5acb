// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.ignite;

import io.rhizome.node.jobs.Bill;
import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobException.Code;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Site;
import io.rhizome.node.jobs.Slice;
import io.rhizome.node.jobs.SliceChange;
import io.rhizome.node.jobs.SliceResults;
import io.rhizome.node.jobs.SliceState;
import io.rhizome.node.jobs.cluster.Cluster;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import javax.cache.CacheException;
import org.apache.ignite.Ignite;
import org.apache.ignite.IgniteCache;
import org.apache.ignite.IgniteException;
import org.apache.ignite.cache.CacheAtomicityMode;
import org.apache.ignite.cache.CacheWriteSynchronizationMode;
import org.apache.ignite.cache.PartitionLossPolicy;
import org.apache.ignite.cache.affinity.rendezvous.RendezvousAffinityFunction;
import org.apache.ignite.cache.query.ScanQuery;
import org.apache.ignite.configuration.CacheConfiguration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores jobs, slice states and results in three caches of the site's Ignite cluster. Each entry
 * has up to three replicas, and a write returns once all have it.
 */
final class IgniteJobStore implements JobStore {
  private static final Logger log = LoggerFactory.getLogger(IgniteJobStore.class);
  private static final int BACKUPS = Cluster.REPLICAS - 1;

  /**
   * A single cache group keeps the number of files small. Writes stall while a checkpoint starts,
   * and a checkpoint visits and forces every file.
   */
  private static final String GROUP = "all";

  private static final int PARTITIONS = 16;

  /**
   * A job's bill is the owner of this slice, which has no items. A claim then serves as a
   * compare-and-set, which nodes of every release can apply as the entry's primary.
   */
  private static final int BILL = -1;

  /** A job's embedder is the owner of this slice in the same way. */
  private static final int EMBEDDER = -2;

  private static final int MAX_KEYS = 1_024;
  private static final int MAX_WRITES = 10;
  private static final long RECENT_NANOS = 10_000_000_000L;

  private final Ignite ignite;
  private final Supplier<Site> site;
  private final IgniteCache<String, byte[]> jobs;
  private final IgniteCache<String, byte[]> slices;
  private final IgniteCache<String, byte[]> results;
  private volatile @Nullable Listed listed;

  /** Jobs that a newer release stored in a form that is not known here. */
  private volatile Set<JobId> unread = Set.of();

  /** A cached listing. */
  private record Listed(List<Entry> jobs, long atNanos) {}

  /** Requires an active cluster. */
  IgniteJobStore(Ignite ignite, Supplier<Site> site) {
    this.ignite = ignite;
    this.site = site;
    this.jobs = ignite.getOrCreateCache(cache("jobs"));
    this.slices = ignite.getOrCreateCache(cache("slices"));
    this.results = ignite.getOrCreateCache(cache("results"));
  }

  private static CacheConfiguration<String, byte[]> cache(String name) {
    return new CacheConfiguration<String, byte[]>(name)
        .setGroupName(GROUP)
        .setBackups(BACKUPS)
        .setAtomicityMode(CacheAtomicityMode.ATOMIC)
        .setWriteSynchronizationMode(CacheWriteSynchronizationMode.FULL_SYNC)
        .setReadFromBackup(false)
        .setPartitionLossPolicy(PartitionLossPolicy.READ_WRITE_SAFE)
        .setAffinity(new RendezvousAffinityFunction(false, PARTITIONS))
        .setTopologyValidator(new Majority());
  }

  @Override
  public boolean add(Entry entry) throws JobException {
    Job job = entry.job();
    return callIgnite(
        "add job " + job.id(),
        () -> {
          byte[] other = jobs.getAndPutIfAbsent(job.id().text(), JobCodec.encode(entry));
          if (other != null && !isSame(JobCodec.decode(other).job(), job)) {
            throw new JobException(
                Code.CONFLICT, "id: another job is called " + job.id() + "; choose another");
          }
          if (other != null && entry.cancels(JobCodec.decode(other))) {
            cancel(job, true);
          }
          return other == null;
        });
  }

  /** Returns whether one submission repeats the other. */
  private static boolean isSame(Job one, Job other) {
    return one.spec().equals(other.spec()) && one.items() == other.items();
  }

  @Override
  public Optional<Entry> job(JobId id) throws JobException {
    return callIgnite(
        "read job " + id, () -> Optional.ofNullable(jobs.get(id.text())).map(JobCodec::decode));
  }

  @Override
  public List<Entry> jobs() throws JobException {
    long begun = System.nanoTime();
    List<Entry> found =
        callIgnite(
            "list jobs",
            () -> {
              SortedMap<String, Entry> all = new TreeMap<>();
              Set<JobId> others = new HashSet<>();
              for (Map.Entry<String, byte[]> entry : jobs.getAll(jobIds()).entrySet()) {
                try {
                  all.put(entry.getKey(), JobCodec.decode(entry.getValue()));
                } catch (IllegalArgumentException e) {
                  others.add(new JobId(entry.getKey()));
                }
              }
              leaveOut(others);
              return List.copyOf(all.values());
            });
    listed = new Listed(found, begun);
    return found;
  }

  /**
   * Scans each partition alone. A scan of the whole cache asks each node for its primary
   * partitions, and omits a partition whose primary changes meanwhile. The answers may come from
   * backups, so the caller reads the values from the primaries.
   */
  private SortedSet<String> jobIds() {
    SortedSet<String> ids = new TreeSet<>();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      try (var entries = jobs.query(new ScanQuery<String, byte[]>(partition))) {
        entries.forEach(entry -> ids.add(entry.getKey()));
      }
    }
    return ids;
  }

  private void leaveOut(Set<JobId> others) {
    if (!others.equals(unread)) {
      log.warn(
          "jobs: {} cannot be read here and stay as they are: upgrade this node to the release that"
              + " stored them",
          others);
    }
    unread = Set.copyOf(others);
  }

  @Override
  public Set<JobId> unread() {
    return unread;
  }

  @Override
  public List<Entry> recentJobs() throws JobException {
    Listed last = listed;
    return last == null || System.nanoTime() - last.atNanos() >= RECENT_NANOS
        ? jobs()
        : last.jobs();
  }

  @Override
  public void cancel(Job job, boolean cancelled) throws JobException {
    boolean known =
        callIgnite(
            "cancel job " + job.id(),
            () -> jobs.invoke(job.id().text(), new Cancellation(cancelled)));
    if (!known) {
      throw JobException.unknown(job.id());
    }
    listed = null;
  }

  @Override
  public List<List<SliceState>> slices(List<Job> jobs) throws JobException {
    return callIgnite(
        "read the slices of jobs",
        () -> {
          Map<String, byte[]> stored = new HashMap<>();
          SortedSet<String> keys = new TreeSet<>();
          for (Job job : jobs) {
            for (int i = 0; i < job.slices(); i++) {
              keys.add(key(job.id(), i));
              if (keys.size() == MAX_KEYS) {
                stored.putAll(slices.getAll(keys));
                keys.clear();
              }
            }
          }
          stored.putAll(slices.getAll(keys));
          return jobs.stream().map(job -> states(job, stored)).toList();
        });
  }

  private static List<SliceState> states(Job job, Map<String, byte[]> stored) {
    List<SliceState> states = new ArrayList<>();
    for (int i = 0; i < job.slices(); i++) {
      byte[] state = stored.get(key(job.id(), i));
      states.add(state == null ? SliceState.NEW : state(state));
    }
    return states;
  }

  /** A state as it was stored; {@link SliceState#UNREAD} for one of a newer release. */
  private static SliceState state(byte[] stored) {
    try {
      return SliceState.decode(stored);
    } catch (IllegalArgumentException e) {
      return SliceState.UNREAD;
    }
  }

  @Override
  public Optional<SliceState> change(Slice slice, SliceChange change) throws JobException {
    return callIgnite(
        "change slice " + slice.number() + " of job " + slice.job(),
        () ->
            Optional.ofNullable(slices.invoke(key(slice), new StateChange(change)))
                .map(SliceState::decode));
  }

  @Override
  public void storeResults(Slice slice, List<ItemResult> kept) throws JobException {
    change(slice, ResultsChange.add(kept));
  }

  @Override
  public void dropFailed(Slice slice) throws JobException {
    change(slice, ResultsChange.dropFailed());
  }

  /**
   * Repeats the write if the topology changed meanwhile. If the primary fails, Ignite reports
   * success although only some backups were updated.
   */
  private void change(Slice slice, ResultsChange change) throws JobException {
    callIgnite(
        "keep results of job " + slice.job(),
        () -> {
          for (int i = 0; i < MAX_WRITES; i++) {
            long before = ignite.cluster().topologyVersion();
            var _ = results.invoke(key(slice), change);
            if (ignite.cluster().topologyVersion() == before) {
              return true;
            }
          }
          throw new JobException(
              Code.UNAVAILABLE, "the site's membership keeps changing; results are stored later");
        });
  }

  @Override
  public List<ItemResult> results(Slice slice) throws JobException {
    return callIgnite(
        "read results of job " + slice.job(),
        () -> {
          byte[] stored = results.get(key(slice));
          return stored == null ? List.of() : SliceResults.decode(stored);
        });
  }

  @Override
  public List<Bill> bills(List<Job> of) throws JobException {
    return callIgnite(
        "read the bills of jobs",
        () -> {
          Map<String, byte[]> stored =
              slices.getAll(new TreeSet<>(of.stream().map(job -> key(job.id(), BILL)).toList()));
          return of.stream()
              .map(job -> Bill.decode(job, register(stored.get(key(job.id(), BILL))).owner()))
              .toList();
        });
  }

  @Override
  public void addToBill(Job job, Bill more) throws JobException {
    String key = key(job.id(), BILL);
    callIgnite(
        "add to the bill of job " + job.id(),
        () -> {
          for (int i = 0; i < MAX_WRITES; i++) {
            SliceState seen = register(slices.get(key));
            String sum = Bill.decode(job, seen.owner()).plus(more).encode(job);
            if (slices.invoke(key, new StateChange(SliceChange.claim(sum, seen))) != null) {
              return true;
            }
          }
          throw new JobException(Code.UNAVAILABLE, "other nodes keep changing the job's bill");
        });
  }

  @Override
  public Optional<String> embedder(Job job) throws JobException {
    return callIgnite(
        "read the embedder of job " + job.id(),
        () -> embedderIn(job, register(slices.get(key(job.id(), EMBEDDER)))));
  }

  @Override
  public String keepEmbedder(Job job, String embedder) throws JobException {
    String key = key(job.id(), EMBEDDER);
    return callIgnite(
        "keep the embedder of job " + job.id(),
        () -> {
          for (int i = 0; i < MAX_WRITES; i++) {
            SliceState seen = register(slices.get(key));
            Optional<String> kept = embedderIn(job, seen);
            if (kept.isPresent()) {
              return kept.get();
            }
            String value = job.submittedMillis() + " " + embedder;
            var _ = slices.invoke(key, new StateChange(SliceChange.claim(value, seen)));
          }
          throw new JobException(Code.UNAVAILABLE, "the job's embedder is stored later");
        });
  }

  /** A node of release 0.6 leaves the entry behind when it deletes an earlier job of that id. */
  private static Optional<String> embedderIn(Job job, SliceState register) {
    String prefix = job.submittedMillis() + " ";
    return Optional.of(register.owner())
        .filter(value -> value.startsWith(prefix))
        .map(value -> value.substring(prefix.length()));
  }

  private static SliceState register(byte @Nullable [] stored) {
    return stored == null ? SliceState.NEW : state(stored);
  }

  @Override
  public void remove(Job job) throws JobException {
    callIgnite(
        "remove job " + job.id(),
        () -> {
          for (int i = 0; i < job.slices(); i++) {
            results.remove(key(job.id(), i));
            slices.remove(key(job.id(), i));
          }
          slices.remove(key(job.id(), BILL));
          slices.remove(key(job.id(), EMBEDDER));
          // Remove the job last, so that an interrupted removal is repeated.
          return jobs.remove(job.id().text());
        });
  }

  @Override
  public Site site() {
    return site.get();
  }

  private static String key(Slice slice) {
    return key(slice.job(), slice.number());
  }

  private static String key(JobId job, int number) {
    return job.text() + "/" + number;
  }

  private <T> T callIgnite(String what, Callable<T> call) throws JobException {
    try {
      return call.call();
    } catch (JobException e) {
      throw e;
    } catch (IllegalArgumentException e) {
      throw new JobException(
          Code.UNAVAILABLE,
          "cannot %s here, as a newer release stored it; ask a node of that release: %s"
              .formatted(what, e.getMessage()),
          e);
    } catch (IgniteException | CacheException | IllegalStateException e) {
      throw new JobException(Code.UNAVAILABLE, "cannot " + what + " now: " + why(e), e);
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private String why(Exception e) {
    Site now = site.get();
    long here = now.present().stream().filter(name -> now.all().contains(name)).count();
    return here < Site.quorum(now.all().size())
        ? "only %d of the site's %d nodes are here".formatted(here, now.all().size())
        : String.valueOf(e.getMessage());
  }
}
