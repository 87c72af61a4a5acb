// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a node's journal and its site's store together, on a thread of its own: fetches jobs that
 * others accepted while this node was away, and their large answers, adds to the store what only
 * journals have, deletes what has expired, and what lost its id to another job that was submitted
 * at the same time. As all jobs are listed for it, that is done when the site's nodes change, and
 * else every few seconds. This node's own rubbish goes without the store, too: on a full disk there
 * is none.
 */
public final class JournalReconciler implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(JournalReconciler.class);
  private static final int REST_TICKS = 5;

  /** For so long whoever took a job in is left to tell the store. */
  static final long UNTOLD_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final JobContext parts;
  private final JobRunner runner;
  private final MajorityReplicator copies;
  private final ResultWriter answers;
  private final Ticker ticker = new Ticker("jobs-upkeep", this::tick);

  /** Jobs of which others may keep answers that are not here. */
  private final Set<JobId> unsure = new HashSet<>();

  /** Jobs that only the journal has, with the time on the monotonic clock when that was seen. */
  private final Map<JobId, Long> untold = new HashMap<>();

  /** Jobs whose time is over and that the store is still to forget. */
  private final Map<JobId, Job> over = new HashMap<>();

  private boolean wrongClock;
  private Optional<Site> site = Optional.empty();
  private int rest;

  /** Upkeep of these; {@link #start} begins. */
  public JournalReconciler(JobContext parts, JobRunner runner) {
    this.parts = parts;
    this.runner = runner;
    this.copies = parts.copies();
    this.answers = parts.answers();
  }

  /** Begins. */
  public void start() {
    ticker.start();
  }

  private void tick() throws JobException, IOException {
    if (rest > 0) {
      rest--;
      if (site.equals(Optional.of(parts.stores().current().site()))) {
        return;
      }
    }
    rest = REST_TICKS;
    once();
  }

  void once() throws JobException, IOException {
    Journal journal = parts.journal();
    clear();
    JobStore store = parts.stores().current();
    Site current = store.site();
    // Before the store's, which then has each of them that was accepted.
    List<JournalEntry> here = journal.entries();
    List<JournalEntry> missed = new ArrayList<>();
    SortedMap<JobId, Job> known = new TreeMap<>();
    Set<JobId> unwanted = new HashSet<>();
    for (JobStore.Entry entry : store.jobs()) {
      known.put(entry.job().id(), entry.job());
      if (entry.isUnwanted()) {
        unwanted.add(entry.job().id());
      }
    }
    forget(store, known);
    Set<JobId> unread = store.unread();
    Set<JobId> all = new HashSet<>(unread);
    for (JournalEntry entry : here) {
      JobId id = entry.job().id();
      Job other = unread.contains(id) ? entry.job() : known.putIfAbsent(id, entry.job());
      if (other == null) {
        missed.add(entry);
      } else if (!other.equals(entry.job())) {
        giveUp(entry.job(), other);
      }
    }
    all.addAll(known.keySet());
    if (!site.equals(Optional.of(current))) {
      unsure.addAll(known.keySet());
    }
    site = Optional.of(current);
    List<Job> missing = new ArrayList<>();
    for (Job job : known.values()) {
      if (unwanted.contains(job.id())) {
        // The store remembers it until it expires, for nodes that are away now.
        journal.remove(job.id());
        if (parts.clock().isPast(job)) {
          store.remove(job);
        }
      } else if (journal.wants(job.id())) {
        missing.add(job);
      }
    }
    journal.answers().clear(all, parts.clock().nanos());
    runner.retain(all);
    tell(store, missed);
    fetch(store, current, missing);
  }

  private void sayWhetherClockIsWrong() {
    Optional<String> trouble = parts.clock().trouble();
    if (trouble.isPresent() && !wrongClock) {
      log.warn("jobs: {}", trouble.get());
    }
    wrongClock = trouble.isPresent();
  }

  /** Leaves an id to the job that the site knows by it. */
  private void giveUp(Job own, Job other) throws IOException {
    if (own.spec().isSameAs(other.spec()) && own.items() == other.items()) {
      // Both halves of a split site took it in.
      parts.journal().removeItems(own.id());
    } else {
      parts.journal().setAside(own.id(), "its site has given its id to another job");
    }
  }

  /** Fetches these jobs and then large answers, those too where there is no room for more jobs. */
  private void fetch(JobStore store, Site site, List<Job> missing) throws JobException {
    try {
      for (Job job : missing) {
        if (isNowhere(site, job.id()) && parts.clock().isPast(job)) {
          store.remove(job);
        }
      }
    } finally {
      unsure.removeIf(id -> parts.journal().entry(id).isEmpty());
      if (!unsure.isEmpty() && answers.fetch(site, unsure)) {
        unsure.clear();
      }
    }
  }

  /** Deletes what nobody needs any more, whatever the store knows. */
  private void clear() throws IOException {
    Journal journal = parts.journal();
    journal.uploads().deleteStale(parts.clock().nanos());
    for (JournalEntry entry : journal.entries()) {
      Job job = entry.job();
      if (journal.left(job).compareTo(Duration.ZERO) <= 0) {
        over.put(job.id(), job);
        journal.remove(job.id());
      }
    }
    sayWhetherClockIsWrong();
    journal.saveTime();
  }

  /**
   * Has the store forget jobs whose time is over: of those that it knows they are none any more.
   */
  private void forget(JobStore store, Map<JobId, Job> known) throws JobException {
    for (Job job : List.copyOf(over.values())) {
      if (job.equals(known.get(job.id()))) {
        store.remove(job);
        known.remove(job.id());
      }
      over.remove(job.id());
    }
  }

  /**
   * Tells the store of those jobs that it has missed for a while. Where there are other nodes one
   * of them may have had it forget a job whose time is over, while this one was away.
   */
  private void tell(JobStore store, List<JournalEntry> missed) {
    long now = parts.clock().nanos();
    boolean alone = store.site().all().size() <= 1;
    Set<JobId> ids = new HashSet<>();
    for (JournalEntry entry : missed) {
      ids.add(entry.job().id());
      if (now - untold.computeIfAbsent(entry.job().id(), id -> now) >= UNTOLD_NANOS
          && (alone || !parts.clock().isPast(entry.job()))) {
        tell(store, entry);
      }
    }
    untold.keySet().retainAll(ids);
  }

  /** Tells the store of a job; where it cannot have one, it can still have others. */
  private void tell(JobStore store, JournalEntry entry) {
    try {
      var unused = copies.add(store, entry, parts.journal());
    } catch (JobException | IOException e) {
      log.debug("jobs: {}", e.getMessage());
    }
  }

  /** Fetches a job; gives whether neither this node nor any other has its items. */
  private boolean isNowhere(Site site, JobId id) throws JobException {
    Optional<IOException> last = Optional.empty();
    for (String peer : site.present()) {
      if (!peer.equals(parts.self())) {
        try {
          if (parts.peers().fetch(peer, id, parts.journal())) {
            unsure.add(id);
            runner.wake();
            return false;
          }
        } catch (IOException e) {
          last = Optional.of(e);
        }
      }
    }
    last.ifPresent(e -> log.debug("jobs: job {} is fetched later: {}", id, e.getMessage()));
    return last.isEmpty() && parts.journal().entry(id).isEmpty();
  }

  @Override
  public void close() {
    ticker.close();
  }
}
