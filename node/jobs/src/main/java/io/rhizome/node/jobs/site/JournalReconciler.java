// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobForecast;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobLoop;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.JobTimer;
import io.rhizome.node.jobs.Site;
import io.rhizome.node.jobs.journal.Cancellations;
import io.rhizome.node.jobs.journal.Journal;
import io.rhizome.node.jobs.journal.JournalEntry;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles this node's journal with the site's store, on its own thread. Fetches missed jobs and
 * large responses, adds jobs that only the journal has to the store, and removes expired jobs and
 * those that lost their id to a concurrent submission. Copies cancellations in both directions.
 *
 * <p>A pass lists all jobs, so it runs only when membership changes and otherwise every few
 * seconds. Local cleanup works without the store, which is unavailable when the disk is full.
 *
 * <p>The journal learns from the store that a job has ended, which begins its lifetime.
 *
 * <p>Each pass tells the store whether this node has work for it. While the store is closed and any
 * job is kept, one pass a minute counts the running time, and opens the store if a job has expired.
 */
public final class JournalReconciler implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(JournalReconciler.class);
  private static final int SKIPPED_TICKS = 5;
  private static final Duration TICK = Duration.ofSeconds(1);
  private static final Duration CLOSED_PAUSE = Duration.ofMinutes(1);
  private static final Duration END_LIMIT = Duration.ofSeconds(5);

  /**
   * Reading the states of running jobs takes time from them, so a busy node does it this rarely.
   */
  private static final long BUSY_OBSERVATION_NANOS = TimeUnit.SECONDS.toNanos(30);

  /**
   * A job that the journal holds for ended may run, after a retry. So a node that has started waits
   * this long for the store, before it deletes jobs without it. After an upgrade, it waits until
   * the store answers.
   */
  private static final long STORE_WAIT_NANOS = TimeUnit.MINUTES.toNanos(5);

  /** The time that the accepting node gets to add a job to the store itself. */
  static final long REGISTRATION_GRACE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final JobContext context;
  private final JobRunner runner;
  private final MajorityReplicator replicator;
  private final ResultWriter answers;
  private final JobTimer timer;
  private final JobLoop loop;
  private final AtomicBoolean timerPending = new AtomicBoolean();
  private final JobStatusCache statuses =
      new JobStatusCache(job -> List.of(), job -> JobForecast.NONE);

  /** True if the last tick found the store closed. */
  private volatile boolean resting;

  /** True until the first pass. */
  private boolean starting = true;

  /** Jobs for which peers may have responses that this node lacks. */
  private final Set<JobId> responsesToSync = new HashSet<>();

  /** Jobs that only the journal has, with the monotonic time when that was first seen. */
  private final Map<JobId, Long> unregistered = new HashMap<>();

  /** Expired jobs that must still be removed from the store, as the journal knew them. */
  private final Map<JobId, JobStore.Entry> expired = new HashMap<>();

  /**
   * Jobs of the store whose items this node lacks, with the monotonic time since which they look
   * expired.
   */
  private final Map<JobId, Long> pastSince = new HashMap<>();

  private final long startedNanos;

  /** The time at which the journal last learned which jobs have ended; empty at first. */
  private OptionalLong observedNanos = OptionalLong.empty();

  private boolean wrongClock;
  private Optional<Site> site = Optional.empty();
  private int ticksToSkip;

  /** Creates a reconciler, which is idle until {@link #start}. */
  public JournalReconciler(JobContext context, JobRunner runner, JobTimer timer) {
    this.context = context;
    this.timer = timer;
    this.loop = new JobLoop("jobs-upkeep", TICK, this::tick, () -> !resting);
    this.runner = runner;
    this.replicator = context.replicator();
    this.answers = context.answers();
    this.startedNanos = context.clock().nanos();
  }

  public void start() {
    loop.start();
  }

  /** Resumes the passes when the store opens. Thread-safe. */
  public void wake() {
    loop.wake();
  }

  private void tick() throws JobException, IOException {
    resting = context.stores().isClosed();
    if (ticksToSkip > 0 && !resting) {
      ticksToSkip--;
      if (site.equals(Optional.of(context.stores().current().site()))) {
        return;
      }
    }
    ticksToSkip = SKIPPED_TICKS;
    once();
  }

  void once() throws JobException, IOException {
    if (context.stores().isClosed()) {
      checkClosedStore();
    } else {
      clear();
      reconcile(context.stores().current());
    }
    starting = false;
  }

  /** Opens the store if it has a job to remove, or lacks one. */
  private void checkClosedStore() throws IOException {
    boolean due = true;
    try {
      clear();
      Map<JobId, JobStatus> stored = context.stores().closedJobs().orElse(null);
      if (stored == null) {
        return;
      }
      expired.keySet().retainAll(stored.keySet());
      stored.values().forEach(this::recordIfCancelled);
      // A store closes only if no job runs.
      stored.values().forEach(status -> context.journal().setEnded(status.job(), true));
      observedNanos = OptionalLong.of(context.clock().nanos());
      context.journal().entries().stream()
          .map(JournalEntry::job)
          .filter(job -> !stored.containsKey(job.id()) && context.mayHaveExpired(job))
          .forEach(job -> context.journal().setEnded(job, true));
      Set<JobId> all = new HashSet<>(stored.keySet());
      context.journal().entries().forEach(entry -> all.add(entry.job().id()));
      context.journal().answers().clear(all, context.clock().nanos());
      if (stored.values().stream().map(JobStatus::job).anyMatch(this::hasExpired)
          || (starting && hasUnstoredJob(stored.keySet()))) {
        context.stores().use();
      }
      due = !stored.isEmpty() || !context.journal().isEmpty();
    } finally {
      if (due && !timerPending.getAndSet(true)) {
        timer.schedule(CLOSED_PAUSE, this::onTimer);
      }
    }
  }

  /** The journal may lack a cancellation, as after a full disk. */
  private void recordIfCancelled(JobStatus status) {
    Job job = status.job();
    Cancellations cancellations = context.journal().cancellations();
    if (status.state() == JobStatus.State.CANCELLED && isJournalled(job)) {
      cancellations.record(cancellations.entryOf(job).cancelled(true));
    }
  }

  private boolean isJournalled(Job job) {
    return context.journal().entry(job.id()).filter(here -> here.job().equals(job)).isPresent();
  }

  private void onTimer() {
    timerPending.set(false);
    loop.wake();
  }

  private boolean hasExpired(Job job) {
    return expired.containsKey(job.id())
        || (context.journal().entry(job.id()).isEmpty() && hasExpiredUnheld(job));
  }

  /** A journal has such a job after a restored backup. Later ones come only from an open store. */
  private boolean hasUnstoredJob(Set<JobId> stored) {
    return context.journal().entries().stream()
        .map(JournalEntry::job)
        .anyMatch(job -> !stored.contains(job.id()) && !context.mayHaveExpired(job));
  }

  private void reconcile(JobStore store) throws JobException, IOException {
    Journal journal = context.journal();
    Site current = store.site();
    // List the journal first, so that the store's listing includes every accepted job in it.
    List<JournalEntry> here = journal.entries();
    List<JournalEntry> missed = new ArrayList<>();
    SortedMap<JobId, Job> known = new TreeMap<>();
    Set<JobId> unwanted = new HashSet<>();
    List<JobStore.Entry> entries = store.jobs();
    for (JobStore.Entry entry : entries) {
      known.put(entry.job().id(), entry.job());
      reconcileCancellation(store, entry);
      if (entry.isUnwanted()) {
        unwanted.add(entry.job().id());
      }
    }
    boolean running = observeEnds(store, entries, known);
    Set<JobId> unread = store.unread();
    Set<JobId> all = new HashSet<>(unread);
    for (JournalEntry entry : here) {
      JobId id = entry.job().id();
      Job other = unread.contains(id) ? entry.job() : known.putIfAbsent(id, entry.job());
      if (other == null) {
        missed.add(entry);
      } else if (!other.equals(entry.job())) {
        resolveIdConflict(entry.job(), other);
      }
    }
    all.addAll(known.keySet());
    if (!site.equals(Optional.of(current))) {
      responsesToSync.addAll(known.keySet());
    }
    site = Optional.of(current);
    List<Job> missing = new ArrayList<>();
    for (Job job : known.values()) {
      if (unwanted.contains(job.id())) {
        // The store keeps the entry until it expires, for nodes that are offline now.
        journal.remove(job.id());
        if (hasExpiredUnheld(job)) {
          remove(job);
        }
      } else if (journal.needsFetch(job.id())) {
        missing.add(job);
      }
    }
    journal.answers().clear(all, context.clock().nanos());
    pastSince.keySet().retainAll(all);
    runner.retain(all);
    addToStore(store, missed);
    if (running && missed.stream().map(JournalEntry::job).allMatch(journal::hasEnded)) {
      journal.setSeenRunning(context.clock().millis());
    }
    fetch(current, missing);
    if (running || runner.isBusy() || !responsesToSync.isEmpty()) {
      context.stores().use();
    } else {
      context.stores().onIdle();
    }
  }

  /** A node whose journal lacks a cancellation may have added the job to a new store. */
  private void reconcileCancellation(JobStore store, JobStore.Entry stored) throws JobException {
    if (!isJournalled(stored.job())) {
      return;
    }
    JobStore.Entry recorded = context.journal().cancellations().entryOf(stored.job());
    if (recorded.cancels(stored)) {
      context.stores().use();
      var _ = store.add(recorded);
    } else {
      context.journal().cancellations().record(stored);
      if (roundOf(stored.job()) > recorded.round()) {
        context.journal().setEnded(stored.job(), false);
      }
    }
  }

  private int roundOf(Job job) {
    return context.journal().cancellations().entryOf(job).round();
  }

  /**
   * Tells the journal which jobs have ended, and removes the expired ones from the store and from
   * {@code known}. A job that waits for its window, a price or another site has not ended.
   *
   * @return false if no job runs
   */
  private boolean observeEnds(JobStore store, List<JobStore.Entry> entries, Map<JobId, Job> known)
      throws JobException {
    long now = context.clock().nanos();
    if (runner.isBusy()
        && expired.isEmpty()
        && observedNanos.isPresent()
        && now - observedNanos.getAsLong() < BUSY_OBSERVATION_NANOS) {
      return true;
    }
    List<JobStore.Entry> wanted = entries.stream().filter(entry -> !entry.cancelled()).toList();
    Set<JobId> running =
        statuses.of(store, wanted).stream()
            .filter(status -> status.state() == JobStatus.State.RUNNING)
            .map(status -> status.job().id())
            .collect(Collectors.toSet());
    for (JobStore.Entry entry : entries) {
      Job job = entry.job();
      boolean ended = !running.contains(job.id());
      // A retry may have followed the listing.
      context.journal().setEnded(job, ended && roundOf(job) <= entry.round());
      JobStore.Entry deleted = expired.get(job.id());
      // This node fetches the job again if it has missed a retry.
      if (ended
          && deleted != null
          && deleted.job().equals(job)
          && deleted.round() >= entry.round()) {
        remove(job);
        known.remove(job.id());
      }
    }
    expired.clear();
    observedNanos = OptionalLong.of(now);
    return !running.isEmpty();
  }

  /** Removes a job from the store, whose summary must not be read meanwhile. */
  private void remove(Job job) throws JobException {
    context.stores().use();
    context.stores().current().remove(job);
  }

  /**
   * Decides whether a job expires for which this node keeps no running time. The site's clocks may
   * all be ahead, so they must call it expired for as long as it was to live, or for a day.
   */
  private boolean hasExpiredUnheld(Job job) {
    if (!context.clock().isPast(job)) {
      pastSince.remove(job.id());
      return false;
    }
    long now = context.clock().nanos();
    Duration past = Duration.ofNanos(now - pastSince.computeIfAbsent(job.id(), id -> now));
    return past.compareTo(job.spec().expires()) >= 0 || past.toDays() >= 1;
  }

  private void warnIfClockIsWrong() {
    Optional<String> trouble = context.clock().warning();
    if (trouble.isPresent() && !wrongClock) {
      log.warn("jobs: {}", trouble.get());
    }
    wrongClock = trouble.isPresent();
  }

  /** Drops the local job in favour of the store's job with the same id. */
  private void resolveIdConflict(Job own, Job other) throws IOException {
    if (own.spec().isSameAs(other.spec()) && own.items() == other.items()) {
      // Both sides of a partition accepted the same job.
      context.journal().removeItems(own.id());
    } else {
      context.journal().setAside(own.id(), "its site has given its id to another job");
    }
  }

  /** Fetches missing jobs, then large responses, even if there was no space for the jobs. */
  private void fetch(Site site, List<Job> missing) throws JobException {
    try {
      for (Job job : missing) {
        if (isNowhere(site, job.id()) && hasExpiredUnheld(job)) {
          remove(job);
        }
      }
    } finally {
      responsesToSync.removeIf(id -> context.journal().entry(id).isEmpty());
      if (!responsesToSync.isEmpty() && answers.fetch(site, responsesToSync)) {
        responsesToSync.clear();
      }
    }
  }

  /** Deletes stale uploads and expired jobs without consulting the store. */
  private void clear() throws IOException {
    Journal journal = context.journal();
    journal.uploads().deleteStale(context.clock().nanos());
    if (observedNanos.isPresent()) {
      journal.setKnowsEnds();
    }
    boolean mayDelete =
        observedNanos.isPresent()
            || (journal.knowsEnds() && context.clock().nanos() - startedNanos >= STORE_WAIT_NANOS);
    for (JournalEntry entry : journal.entries()) {
      Job job = entry.job();
      if (mayDelete && journal.remainingLifetime(job).compareTo(Duration.ZERO) <= 0) {
        expired.put(job.id(), journal.cancellations().entryOf(job));
        journal.remove(job.id());
      }
    }
    warnIfClockIsWrong();
    journal.saveTime();
  }

  /**
   * Adds jobs that the store has lacked for a while. If the site has other nodes, skips expired
   * jobs: a peer may have removed them while this node was away.
   */
  private void addToStore(JobStore store, List<JournalEntry> missed) {
    long now = context.clock().nanos();
    boolean alone = store.site().all().size() <= 1;
    Set<JobId> ids = new HashSet<>();
    for (JournalEntry entry : missed) {
      ids.add(entry.job().id());
      long missedNanos = now - unregistered.computeIfAbsent(entry.job().id(), id -> now);
      if (missedNanos < REGISTRATION_GRACE_NANOS) {
        continue;
      }
      if (!alone && context.mayHaveExpired(entry.job())) {
        context.journal().setEnded(entry.job(), true);
      } else {
        addToStore(store, entry);
      }
    }
    unregistered.keySet().retainAll(ids);
  }

  /** Adds one job to the store. A failure does not affect the other jobs. */
  private void addToStore(JobStore store, JournalEntry entry) {
    context.stores().use();
    try {
      var _ = replicator.add(store, entry, context.journal());
    } catch (JobException | IOException e) {
      log.debug("jobs: {}", e.getMessage());
    }
  }

  /** Tries to fetch a job. Returns true if no node has its items. */
  private boolean isNowhere(Site site, JobId id) throws JobException {
    Optional<IOException> last = Optional.empty();
    for (String peer : site.present()) {
      if (!peer.equals(context.self())) {
        try {
          if (context.peers().fetch(peer, id, context.journal())) {
            responsesToSync.add(id);
            runner.wake();
            return false;
          }
        } catch (IOException e) {
          last = Optional.of(e);
        }
      }
    }
    if (last.isPresent()) {
      log.debug("jobs: job {} is fetched later: {}", id, last.get().getMessage());
      context.stores().use();
    }
    return last.isEmpty() && context.journal().entry(id).isEmpty();
  }

  @Override
  public void close() {
    loop.abort();
    loop.end(END_LIMIT);
  }
}
