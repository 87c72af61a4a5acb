// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import io.rhizome.gossip.Backoff;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobLoop;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.JobStores;
import io.rhizome.node.jobs.JobTimer;
import io.rhizome.node.jobs.Jobs;
import io.rhizome.node.jobs.cluster.StoreMember.Current;
import io.rhizome.node.jobs.cluster.StoreMember.Stage;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens and closes this node's member of the site's store: executes {@link ClosingPlan}, and runs a
 * {@link StoreMember} while the store is open. A closed store has no thread, and answers from its
 * {@link StoreSummary}. Thread-safe.
 *
 * <p>The summary is on disk only while this node does not write. So a node that finds one at its
 * start can stay closed, and any other opens the store.
 */
public final class IgniteSite implements JobStores, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(IgniteSite.class);
  private static final Duration TICK = Duration.ofMillis(250);
  private static final Duration STOP_LIMIT = Duration.ofSeconds(30);

  /** A frozen store stays unused for this long after a use, since peers may be leaving already. */
  static final long THAW_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** An idle store tries to write its summary each minute, so an older fault may be over. */
  private static final long SUMMARY_FAULT_NANOS = 3 * ClosingPlan.QUIET_NANOS;

  /** The pauses between attempts to rebuild the store, which a peer that keeps its own undoes. */
  private static final Backoff REBUILD_PAUSE_MILLIS =
      new Backoff(15_000, TimeUnit.DAYS.toMillis(1));

  private final SiteNode node;
  private final StoreFiles files;
  private final Supplier<Cluster.Starter> starters;
  private final LongSupplier nanoTime;
  private final JobTimer timer;
  private final JobLoop loop = new JobLoop("jobs-site", TICK, this::tick, () -> !isClosed());
  private final AtomicLong generation = new AtomicLong();

  /** Guarded by this, as are the following fields. */
  private final ClosingPlan plan;

  private Access access;
  private long accessSinceNanos;
  private boolean timerPending;
  private boolean hasReportingPeers;
  private Runnable onOpening = () -> {};
  private @Nullable StoreMember member;

  /** The member of a store that has closed, until the loop stops it. */
  private @Nullable StoreMember closingMember;

  /** Mirrors the plan for readers that must take no lock. */
  private volatile boolean closed;

  /** The failure of the latest write of the summary. Only the loop sets it. */
  private volatile @Nullable WriteFault summaryFault;

  /** The pause before the next attempt to rebuild the store. Only the loop uses it. */
  private long rebuildPauseMillis = REBUILD_PAUSE_MILLIS.first();

  private record WriteFault(String reason, long atNanos) {}

  /** The use of the member's store by this node. */
  private enum Access {
    /** The store is handed out, if the member has one. */
    GRANTED,
    /** The store is frozen or closed. */
    SUMMARY,
    /** The store was frozen, and is wanted again. */
    THAWING,
    /** The store was closed, and is wanted again. */
    REOPENING,
    /** The node has started with an open store. */
    RECOVERING
  }

  /**
   * Creates the site, which is idle until {@link #start}.
   *
   * @param starters provides a starter for each opening of the store
   * @param nanoTime the monotonic clock
   */
  public IgniteSite(
      SiteNode node, Supplier<Cluster.Starter> starters, LongSupplier nanoTime, JobTimer timer)
      throws IOException {
    this.node = node;
    this.files = new StoreFiles(node.directory());
    this.starters = starters;
    this.nanoTime = nanoTime;
    this.timer = timer;
    Files.createDirectories(node.directory());
    this.accessSinceNanos = nanoTime.getAsLong();
    this.plan =
        new ClosingPlan(node.name(), storedSummary(), node.gone().toNanos(), accessSinceNanos);
    this.closed = plan.phase() == StorePhase.CLOSED;
    this.access = closed ? Access.SUMMARY : Access.RECOVERING;
  }

  /** Returns the summary to start with; empty if the store must open. */
  private Optional<StoreSummary> storedSummary() {
    try {
      if (!files.carried().isEmpty() || files.formerName(node.name()).isPresent()) {
        return Optional.empty();
      }
      if (!files.isFounded()) {
        return Optional.of(StoreSummary.NONE);
      }
      return files.needsRebuild() ? Optional.empty() : files.readSummary();
    } catch (IOException | IllegalArgumentException e) {
      log.warn("jobs: the store opens, because its summary cannot be read: {}", e.getMessage());
      return Optional.empty();
    }
  }

  /**
   * Begins to follow the plan.
   *
   * @param listener called when the store begins to open; must not block
   */
  public void start(Runnable listener) {
    synchronized (this) {
      onOpening = listener;
    }
    loop.start();
    onPeersChanged();
  }

  @Override
  public synchronized JobStore current() throws JobException {
    Current now = memberState();
    if (access == Access.GRANTED && now.store() != null) {
      return now.store();
    }
    throw now.reason().toException();
  }

  private Current memberState() {
    StoreMember now = member;
    return now == null
        ? Current.without(Stage.STARTING, generation.get(), StoreFault.STARTING)
        : now.current();
  }

  /** Returns why the store is unavailable although it is needed, or why it could not open. */
  public synchronized Optional<StoreFault> warning() {
    if (isClosedOrReopeningNormally()) {
      return plan.quorumWarning(nanoTime.getAsLong());
    }
    Current now = memberState();
    return access == Access.GRANTED && now.store() != null
        ? Optional.empty()
        : Optional.of(now.reason());
  }

  /** Returns why the summary cannot be written, while that keeps the store open. */
  public Optional<String> summaryFault() {
    return Optional.ofNullable(summaryFault)
        .filter(fault -> nanoTime.getAsLong() - fault.atNanos() < SUMMARY_FAULT_NANOS)
        .map(WriteFault::reason);
  }

  @Override
  public boolean isClosed() {
    return closed;
  }

  @Override
  public synchronized boolean isOpening() {
    Stage stage = memberState().stage();
    return access != Access.GRANTED
        && access != Access.SUMMARY
        && stage != Stage.BLOCKED
        && !isOverdue();
  }

  private boolean isOverdue() {
    return nanoTime.getAsLong() - accessSinceNanos >= Jobs.OPENING_LIMIT.toNanos();
  }

  @Override
  public synchronized Optional<SortedMap<JobId, JobStatus>> closedJobs() {
    return isClosedOrReopeningNormally() || isReopeningAlone()
        ? Optional.of(plan.summary().jobs())
        : Optional.empty();
  }

  private boolean isClosedOrReopeningNormally() {
    Stage stage = memberState().stage();
    // The summary of a node without a store says nothing about the jobs of a store that opens.
    return switch (access) {
      case SUMMARY -> true;
      case THAWING, REOPENING ->
          !plan.summary().digest().isEmpty()
              && (stage == Stage.STARTING || stage == Stage.SERVING)
              && !isOverdue();
      case GRANTED, RECOVERING -> false;
    };
  }

  /** No other node can change the jobs in this case, so the summary stays true after a fault. */
  private boolean isReopeningAlone() {
    return (access == Access.THAWING || access == Access.REOPENING)
        && !hasReportingPeers
        && plan.summary().nodes().equals(Set.of(node.name()));
  }

  @Override
  public void use() {
    update(plan::onWork);
  }

  /** Returns whether the store opens, or had work in the last seconds. */
  public synchronized boolean isBusy() {
    return isOpening() || plan.hasRecentWork(nanoTime.getAsLong());
  }

  @Override
  public void onIdle() {
    update(plan::onIdle);
  }

  /** Notes that a peer has reported, come or gone. Does not block. */
  public void onPeersChanged() {
    Collection<SitePeer> neighbours = node.neighbours().get();
    update(nowNanos -> {
      hasReportingPeers = neighbours.stream().anyMatch(peer -> peer.said().isPresent());
      plan.onPeers(nowNanos, neighbours);
      if (closed && plan.summary().nodes().stream().anyMatch(this::isRevokedPeer)) {
        // The others replace its copies before a further node can leave.
        plan.onUse(nowNanos);
      }
    });
  }

  private boolean isRevokedPeer(String name) {
    return !name.equals(node.name()) && node.revoked().test(name);
  }

  /** Returns the other nodes that have copies of the store, if that is known. Does not block. */
  public synchronized List<String> otherHolders() {
    Set<String> all =
        access == Access.GRANTED ? memberState().site().all() : plan.summary().nodes();
    return all.stream()
        .filter(name -> !name.equals(node.name()) && !node.revoked().test(name))
        .toList();
  }

  /** Passes an event to the plan, and follows its transition. */
  private void update(LongConsumer event) {
    Runnable listener;
    synchronized (this) {
      long nowNanos = nanoTime.getAsLong();
      boolean wasReadOnly = plan.isReadOnly();
      boolean wasClosed = closed;
      event.accept(nowNanos);
      closed = plan.phase() == StorePhase.CLOSED;
      if (wasReadOnly && !plan.isReadOnly()) {
        access = wasClosed ? Access.REOPENING : Access.THAWING;
        accessSinceNanos = nowNanos;
      }
      plan.nanosUntilDrop(nowNanos).ifPresent(this::setTimer);
      if (closed == wasClosed) {
        return;
      }
      if (closed) {
        closingMember = member;
        member = null;
      }
      listener = closed ? () -> {} : onOpening;
    }
    loop.wake();
    listener.run();
  }

  /** Sets the plan's timer. One is enough, because its deadline never moves to an earlier time. */
  private void setTimer(long delayNanos) {
    if (!timerPending) {
      timerPending = true;
      timer.schedule(Duration.ofNanos(delayNanos), this::onTimer);
    }
  }

  private void onTimer() {
    synchronized (this) {
      timerPending = false;
    }
    onPeersChanged();
  }

  /** Returns the state that this node reports to its peers. */
  public synchronized SitePeer.Part part() {
    String host = member == null ? node.host().get() : member.host();
    return new SitePeer.Part(
        InetSocketAddress.createUnresolved(host, node.discoveryPort()),
        plan.phase(),
        files.revision(),
        access == Access.SUMMARY ? plan.summary().digest() : "",
        memberState().status().map(ClusterStatus::group));
  }

  /** Takes one step. Only the loop calls it, or a test that has no loop. */
  void tick() throws IOException {
    onPeersChanged();
    closeMemberIfDue();
    StoreMember now = memberToRun();
    if (now == null) {
      return;
    }
    Collection<SitePeer> neighbours = node.neighbours().get();
    now.tick(neighbours);

    Current state = now.current();
    JobStore store = state.store();
    if (store != null) {
      grantAccess();
    }
    if (beginFreeze(neighbours, store == null ? Optional.empty() : state.status())
        && store != null
        && !freeze(now, store)) {
      use();
      grantAccess();
    }
  }

  private void closeMemberIfDue() {
    StoreMember old;
    synchronized (this) {
      old = closingMember;
      closingMember = null;
    }
    if (old != null) {
      old.closeWithSite();
      log.info("jobs: the store is closed until it is needed");
      reopenIfRebuildIsDue();
    }
  }

  /**
   * A node that rebuilds its store alone gets back from its peers what it was to be rid of. After a
   * closing, all nodes start their stores anew, and so rebuild them together.
   */
  private void reopenIfRebuildIsDue() {
    try {
      if (files.needsRebuild()) {
        timer.schedule(Duration.ofMillis(rebuildPauseMillis), this::use);
        rebuildPauseMillis = REBUILD_PAUSE_MILLIS.next(rebuildPauseMillis);
      }
    } catch (IOException e) {
      log.debug("jobs: the next opening checks whether the store needs a rebuild", e);
    }
  }

  /** Returns the member, which it creates if necessary; null if none is to act now. */
  private synchronized @Nullable StoreMember memberToRun() {
    boolean thawing =
        access == Access.THAWING && nanoTime.getAsLong() - accessSinceNanos < THAW_NANOS;
    if (plan.isReadOnly() || thawing || closingMember != null) {
      return null;
    }
    if (member == null) {
      member = new StoreMember(node, files, starters.get(), nanoTime, generation, plan.absences());
    }
    return member;
  }

  private void grantAccess() throws IOException {
    synchronized (this) {
      if (access == Access.GRANTED) {
        return;
      }
    }
    files.deleteSummary();
    synchronized (this) {
      access = Access.GRANTED;
    }
  }

  private synchronized boolean beginFreeze(
      Collection<SitePeer> neighbours, Optional<ClusterStatus> status) {
    return plan.beginFreeze(nanoTime.getAsLong(), neighbours, status);
  }

  /** Writes the summary. Returns false if that fails, or if the store has work after all. */
  private boolean freeze(StoreMember now, JobStore store) {
    StoreSummary summary;
    try {
      byte[] encoded = StoreSummary.encode(store);
      summary = StoreSummary.decode(encoded);
      if (summary.hasRunningJobs() || !store.unread().isEmpty() || !now.isComplete()) {
        return false;
      }
      writeSummary(encoded);
    } catch (JobException | IOException | RuntimeException e) {
      log.info("jobs: the store stays open: {}", e.getMessage());
      return false;
    }
    synchronized (this) {
      if (!plan.onSummary(nanoTime.getAsLong(), summary)) {
        return false;
      }
      access = Access.SUMMARY;
      now.dropStore();
      return true;
    }
  }

  private void writeSummary(byte[] encoded) throws IOException {
    try {
      files.writeSummary(encoded);
      summaryFault = null;
    } catch (IOException e) {
      summaryFault = new WriteFault(StartFailure.reason(e), nanoTime.getAsLong());
      throw e;
    }
  }

  @Override
  public void close() {
    loop.end(STOP_LIMIT);
    closeMemberIfDue();
    StoreMember last;
    synchronized (this) {
      last = member;
    }
    if (last != null) {
      last.close();
    }
  }
}
