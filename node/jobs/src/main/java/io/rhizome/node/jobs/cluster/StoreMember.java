// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import io.rhizome.gossip.Backoff;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Site;
import io.rhizome.node.jobs.cluster.SitePlan.Action;
import io.rhizome.node.jobs.cluster.SitePlan.Kind;
import io.rhizome.node.jobs.migration.StoredEnvironment;
import io.rhizome.store.Housekeeping;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's member of the site's Ignite cluster, from one opening of the store to its closing.
 * Executes {@link SitePlan}. One thread calls it, except for {@link #current} and {@link #host}.
 *
 * <p>Ignite refuses a node whose history has diverged from the cluster's. The node then opens its
 * store in isolation, exports the results for a later import, sets the store aside and starts
 * empty. The store of a replaced key takes the same way, because Ignite cannot rename a node. An
 * unreadable store is also set aside; the other nodes have its jobs.
 */
final class StoreMember implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(StoreMember.class);
  private static final Backoff PAUSE_NANOS = new Backoff(1_000_000_000L, 30_000_000_000L);

  /** A transient fault, such as a held lock, does not occur this many times in a row. */
  private static final int MAX_UNREADABLE = 3;

  private final SiteNode node;
  private final StoreFiles files;
  private final Cluster.Starter starter;
  private final LongSupplier nanoTime;
  private final AtomicLong generation;
  private volatile Current current;
  private volatile String host;
  private SitePlan plan;
  private @Nullable Cluster cluster;

  private boolean importPending;
  private long pauseNanos = PAUSE_NANOS.first();
  private long pausedUntilNanos;

  /** Counts starts in a row at which the store could not be read. */
  private int unreadable;

  /** The progress of a member. */
  enum Stage {
    /** The member starts, or waits for nodes that are starting too. */
    STARTING,
    /** A start has failed, and is tried again. */
    RETRYING,
    /** The member is cut off, or cannot write to its disk. Waiting for it is useless. */
    BLOCKED,
    /** The member provides a store. */
    SERVING
  }

  /**
   * A consistent snapshot for other threads.
   *
   * @param reason why there is no store
   */
  record Current(
      Stage stage,
      @Nullable JobStore store,
      Site site,
      Optional<ClusterStatus> status,
      StoreFault reason) {
    static Current without(Stage stage, long generation, StoreFault reason) {
      Site none = new Site(generation, new TreeSet<>(), new TreeSet<>());
      return new Current(stage, null, none, Optional.empty(), reason);
    }
  }

  /**
   * Creates a member, which {@link #tick} starts.
   *
   * @param generation counts the starts of all of this node's members
   * @param absences since when nodes of the baseline have been absent
   */
  StoreMember(
      SiteNode node,
      StoreFiles files,
      Cluster.Starter starter,
      LongSupplier nanoTime,
      AtomicLong generation,
      Map<String, Long> absences) {
    this.node = node;
    this.files = files;
    this.starter = starter;
    this.nanoTime = nanoTime;
    this.generation = generation;
    this.current = Current.without(Stage.STARTING, generation.get(), StoreFault.STARTING);
    this.host = node.host().get();
    this.plan = plan();
    this.pausedUntilNanos = nanoTime.getAsLong();
    plan.setAbsences(absences);
  }

  private SitePlan plan() {
    return new SitePlan(
        node.name(), files::revision, node.revoked(), node.gone().toNanos(), nanoTime.getAsLong());
  }

  Current current() {
    return current;
  }

  /** Returns the address of Ignite's latest start. Ignite stays there if the node moves. */
  String host() {
    return host;
  }

  /** Takes the plan's next action. */
  void tick(Collection<SitePeer> neighbours) {
    try {
      Cluster now = cluster;
      if (now != null && now.failure() != null) {
        restart(
            StartFailure.kindOf(String.valueOf(now.failure())), "Ignite failed: " + now.failure());
      } else if (nanoTime.getAsLong() - pausedUntilNanos >= 0) {
        executePlan(now, neighbours);
      }
    } catch (IOException | RuntimeException e) {
      pause(new StoreFault(StartFailure.kindOf(e), "the job store failed: " + e.getMessage()));
    }
  }

  /** Forgets the store object, which a deactivation makes useless. The next tick makes another. */
  void dropStore() {
    current =
        new Current(Stage.STARTING, null, current.site(), current.status(), StoreFault.STARTING);
  }

  /** Returns whether the member has all results that it is to have. */
  boolean isComplete() {
    return cluster != null && !importPending && !cluster.isRebalancing();
  }

  @SuppressWarnings("ReferenceEquality") // Only the same instance counts.
  private void executePlan(@Nullable Cluster now, Collection<SitePeer> neighbours)
      throws IOException {
    Optional<String> formerName = now == null ? files.formerName(node.name()) : Optional.empty();
    if (formerName.isPresent()) {
      if (checkDisk()) {
        log.info("jobs: this node has a new key; its results move to a new store");
        salvage(formerName.get());
      }
      return;
    }
    Optional<ClusterStatus> status = Optional.ofNullable(now).map(Cluster::status);
    Action action = plan.next(nanoTime.getAsLong(), neighbours, status);
    if (now == null) {
      if (action.kind() == Kind.START) {
        startCluster();
      }
      return;
    }
    switch (action.kind()) {
      case RESTART -> restart(StoreFault.Kind.NO_MAJORITY, "this node was cut off from its site");
      case YIELD -> restart(StoreFault.Kind.REJOINING, "this node joins the rest of its site");
      case MERGE -> merge(now);
      case ACTIVATE -> now.activate();
      case COUNT -> {
        log.info("jobs: the site's nodes are {}", action.counted());
        now.setBaseline(action.counted());
      }
      case START, NOTHING -> {}
    }
    if (cluster == now) {
      publishState(now, neighbours);
    }
  }

  /** Publishes the cluster's state to other threads. */
  private void publishState(Cluster now, Collection<SitePeer> neighbours) throws IOException {
    ClusterStatus status = now.status();
    if (!status.active()) {
      boolean canMeet =
          neighbours.size() + 1 >= Site.quorum(status.without(node.revoked()).counted().size());
      current =
          new Current(
              canMeet ? Stage.STARTING : Stage.BLOCKED,
              null,
              site(status),
              Optional.of(status),
              StoreFault.tooFewNodes(status.here(), status.counted().size()));
      return;
    }
    files.setBaselineChanges(now.baselineChanges());
    JobStore store = current.store();
    if (store == null && status.group().writes()) {
      store = now.store(() -> current.site());
      files.forceCacheSettings(node.name());
      importPending = true;
      pauseNanos = PAUSE_NANOS.first();
      unreadable = 0;
      log.info("jobs: the store is open, with {}", status.present());
    }
    if (store != null && importPending && status.group().writes()) {
      // A new store is handed out afterwards, so that no finished job is seen without its results.
      current =
          new Current(
              current.stage(),
              current.store(),
              site(status),
              Optional.of(status),
              StoreFault.STARTING);
      importPending = !importResults(now, store);
      Housekeeping.attempt(() -> StoredEnvironment.deleteFromStoresAside(node.directory()));
    }
    Stage stage = store == null ? Stage.STARTING : Stage.SERVING;
    current = new Current(stage, store, site(status), Optional.of(status), StoreFault.STARTING);
  }

  private Site site(ClusterStatus status) {
    return new Site(generation.get(), status.present(), status.counted());
  }

  /**
   * Pauses unless the disk is writable. The probe is instant; a failed Ignite start takes seconds.
   */
  private boolean checkDisk() {
    Optional<String> fault = files.probe();
    fault.ifPresent(
        reason -> pause(StoreFault.unwritable(reason), Stage.BLOCKED, PAUSE_NANOS.first()));
    return fault.isEmpty();
  }

  private void startCluster() throws IOException {
    if (!checkDisk()) {
      return;
    }
    if (files.needsRebuild()) {
      if (files.isFounded()) {
        log.info(
            "jobs: the store is rebuilt, on request or to remove the secrets of an earlier release");
        salvage(node.name());
      } else {
        files.clearRebuildRequest();
      }
      return;
    }
    generation.incrementAndGet();
    try {
      cluster = startAtCurrentHost(node.name(), false);
    } catch (RuntimeException e) {
      if (StartFailure.of(e) == StartFailure.DIVERGED) {
        log.warn("jobs: this node's store diverged from the site's while they were disconnected");
        salvage(node.name());
      } else if (StartFailure.of(e) == StartFailure.UNREADABLE && ++unreadable >= MAX_UNREADABLE) {
        log.warn("jobs: the store is damaged: {}", StartFailure.reason(e));
        setAside(false);
      } else {
        pause(StoreFault.of("the job store did not start", e));
      }
    }
  }

  private Cluster startAtCurrentHost(String name, boolean alone) throws IOException {
    files.deleteEmptyClassNames();
    host = node.host().get();
    return starter.start(node.withName(name).withHost(host), files.ignite(), alone);
  }

  /** Exports the results and sets the store aside. If the export may work later, only pauses. */
  private void salvage(String name) throws IOException {
    boolean exported = false;
    try {
      export(name);
      exported = true;
    } catch (RuntimeException | JobException e) {
      if (StartFailure.isOfMachine(e)
          || files.probe().isPresent()
          || ++unreadable < MAX_UNREADABLE) {
        pause(StoreFault.of("the job store cannot export its results", e));
        return;
      }
      log.warn(
          "jobs: cannot export the store's results; they will be recomputed: {}", e.getMessage());
    }
    setAside(exported);
  }

  /** Opens the store of this name in isolation, and exports its results. */
  private void export(String name) throws IOException, JobException {
    try (Cluster alone = startAtCurrentHost(name, true)) {
      alone.activate();
      alone.acceptLosses();
      Site site = site(alone.status());
      long nowMillis = System.currentTimeMillis();
      ResultMigration.write(
          alone.store(() -> site),
          name.equals(node.name())
              ? files.newCarried(nowMillis)
              : files.newCarriedOfFormerKey(nowMillis));
    }
  }

  /**
   * Moves the store aside, so that the next start is empty.
   *
   * @param exported whether its results were exported
   */
  private void setAside(boolean exported) throws IOException {
    Path aside = files.setAside(System.currentTimeMillis(), exported);
    log.warn(
        "jobs: the store was set aside in {}; this node starts with an empty one. {}",
        aside,
        exported
            ? "Its results will be added to the site's store"
            : "Jobs run again where no other node has their results; delete it when it is not"
                + " needed");
    unreadable = 0;
    plan = plan();
  }

  /** Exports the local results and restarts to join the site's other cluster. */
  private void merge(Cluster now) throws IOException {
    log.info("jobs: two parts of the site found each other; this one joins the other");
    boolean exported = false;
    try {
      ResultMigration.write(
          now.store(() -> current.site()), files.newCarried(System.currentTimeMillis()));
      exported = true;
    } catch (JobException e) {
      log.warn("jobs: results of this part could not be read: {}", e.getMessage());
    }
    restart(StoreFault.Kind.REJOINING, "this node joins the rest of its site");
    if (files.isFounded()) {
      setAside(exported);
    }
  }

  private void restart(StoreFault.Kind kind, String reason) {
    log.info("jobs: the store is restarting: {}", reason);
    current =
        Current.without(
            Stage.RETRYING,
            generation.get(),
            new StoreFault(kind, "the job store is restarting: " + reason));
    Cluster old = cluster;
    cluster = null;
    if (old != null) {
      old.close();
    }
    plan = plan();
    if (old != null && old.failure() != null) {
      pause(current.reason());
    }
  }

  private void pause(StoreFault reason) {
    pause(reason, Stage.RETRYING, pauseNanos);
    pauseNanos = PAUSE_NANOS.next(pauseNanos);
  }

  /** Schedules a retry. Logs the reason if it has changed. */
  private void pause(StoreFault reason, Stage stage, long nanos) {
    if (!reason.equals(current.reason())) {
      log.warn("jobs: {}", reason.message());
    }
    current = Current.without(stage, generation.get(), reason);
    pausedUntilNanos = nanoTime.getAsLong() + nanos;
  }

  /** Imports exported results. Returns false if the import must be retried. */
  private boolean importResults(Cluster now, JobStore store) throws IOException {
    boolean alone = store.site().all().equals(Set.of(node.name()));
    for (Path file : files.carried()) {
      try {
        // The site may have deleted jobs while this node was stopped for its new key.
        Predicate<Job> deleted =
            !alone && StoreFiles.isOfFormerKey(file) ? node.expired() : job -> false;
        ResultMigration.Added added = ResultMigration.add(file, store, deleted, node.embedders());
        log.info("jobs: added the results of {} slices from before", added.slices());
        if (!added.left().isEmpty()) {
          log.warn(
              "jobs: results of {} are discarded: the site has different jobs with these ids",
              added.left());
        }
        now.checkpoint();
        Files.delete(file);
      } catch (JobException e) {
        log.info("jobs: results from before are added later: {}", e.getMessage());
        return false;
      } catch (IOException | IllegalArgumentException e) {
        log.warn(
            "jobs: results in {} cannot be read and are left there: {}. Start the release that"
                + " wrote them, or delete the file: missing results are recomputed",
            file,
            e.getMessage());
      }
    }
    return true;
  }

  /** Stops the member together with all others. */
  void closeWithSite() {
    try {
      if (cluster != null) {
        cluster.deactivate();
      }
    } catch (RuntimeException e) {
      // Another member has deactivated the cluster and left, or the cluster has fallen apart.
      log.debug("jobs: cannot deactivate the store: {}", e.getMessage());
    }
    close();
  }

  @Override
  public void close() {
    if (cluster != null) {
      cluster.close();
    }
  }
}
