// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.FeedPage;
import io.rhizome.mesh.v1.HistoryQuery;
import io.rhizome.mesh.v1.HistoryRecord;
import io.rhizome.mesh.v1.PullRequest;
import io.rhizome.mesh.v1.RollupServiceGrpc;
import io.rhizome.node.base.events.PendingEvents;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.RoundDriver;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.history.History;
import io.rhizome.node.observability.reports.query.HistoryQueries;
import io.rhizome.node.observability.reports.rollup.MemberEvents;
import io.rhizome.node.observability.reports.rollup.Rollups;
import io.rhizome.v1.EventAnswer;
import io.rhizome.v1.EventQuery;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportAnswer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs {@link Rollups} and its history on a thread of their own. Thread-safe; does not block. */
final class RollupDriver implements RoundDriver.Rounds, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RollupDriver.class);
  private static final Duration PULL_TIMEOUT = Duration.ofSeconds(10);
  private static final long CLOSE_SECONDS = 3;

  private final RoundDriver thread;
  private final HistoryDirectory disk;
  private final ReportOwnerView view;
  private final MinuteReporter own;
  private final PendingEvents events;
  private final PeerCalls peers;
  private final NodeId self;
  private final MemberEvents members;
  private final NodeRuntime runtime;
  private final PeerClocks clocks;
  private @Nullable Opened opened;
  private volatile @Nullable IOException diskFailure;
  private volatile History.Size historySize = History.Size.EMPTY;

  private volatile Consumer<List<Report>> nodeWatcher = reports -> {};

  private record Opened(History history, Rollups rollups) {}

  RollupDriver(
      Path directory,
      ReportOwnerView view,
      MinuteReporter own,
      PendingEvents events,
      PeerCalls peers,
      NodeRuntime runtime) {
    this.runtime = runtime;
    thread = runtime.rounds("rollups", this);
    this.disk = new HistoryDirectory(directory);
    this.view = view;
    this.own = own;
    this.events = events;
    this.peers = peers;
    this.self = view.self().id();
    this.members = new MemberEvents(self);
    this.clocks = new PeerClocks(view.self());
  }

  void watchNodes(Consumer<List<Report>> watcher) {
    nodeWatcher = watcher;
  }

  void start() {
    thread.wake();
  }

  /** Reads the files at first use, so that a long history does not delay the node's start. */
  private Opened opened() {
    if (opened == null) {
      try {
        disk.close();
        History history = History.open(disk, History.MAX_BYTES);
        Rollups rollups =
            new Rollups(view.self(), history, runtime.random().nextLong(), runtime.wallMillis());
        rollups.watchNodes(reports -> nodeWatcher.accept(reports));
        own.resume(rollups::hasOwnReport);
        opened = new Opened(history, rollups);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return opened;
  }

  @Override
  public boolean hasWork() {
    return true;
  }

  @Override
  public long intervalNanos() {
    return TimeUnit.SECONDS.toNanos(1);
  }

  @Override
  public void runRound() {
    try {
      Opened state = opened();
      long now = runtime.wallMillis();
      ReportOwners owners = view.get();
      for (MemberEvents.Observed seen :
          members.tick(now, owners, view::hasLeft, view::incarnationOf)) {
        events.recordChange(
            seen.timeMillis(),
            seen.kind(),
            seen.subject(),
            seen.site(),
            seen.text(),
            seen.absence());
      }
      events.take().forEach(state.rollups()::addOwn);
      own.closeIfDue(Minutes.of(now)).forEach(state.rollups()::addOwn);
      state.rollups().tick(now, owners).forEach(pull -> send(state.rollups(), pull));
      historySize = state.history().size(Minutes.of(now));
      setDiskFailure(state.history().failure().orElse(null));
    } catch (UncheckedIOException e) {
      reopenAfter(e);
    }
  }

  private <T> CompletableFuture<T> submit(Supplier<T> query) {
    return thread.submit(() -> {
      try {
        return query.get();
      } catch (UncheckedIOException e) {
        reopenAfter(e);
        throw e;
      }
    });
  }

  /**
   * Starts over from the files, which no longer match their index, for example because an operator
   * deleted some. Peers then send again what this node lacks.
   */
  private void reopenAfter(UncheckedIOException failure) {
    opened = null;
    setDiskFailure(failure.getCause());
  }

  private void setDiskFailure(@Nullable IOException failure) {
    if (failure != null && diskFailure == null) {
      log.warn("cannot keep the history of reports and events on disk: {}", failure.toString());
    }
    diskFailure = failure;
  }

  History.Size historySize() {
    return historySize;
  }

  /** The error that keeps the history from the disk, while it lasts. */
  Optional<IOException> diskFailure() {
    return Optional.ofNullable(diskFailure);
  }

  private void send(Rollups rollups, Rollups.Pull pull) {
    CompletableFuture<FeedPage> call =
        pull.peer().equals(self)
            ? answer(self, pull.request())
            : peers.call(
                pull.peer(),
                RollupServiceGrpc.getPullMethod(),
                pull.request().toBuilder().setWallMillis(runtime.wallMillis()).build(),
                PeerCalls.within(PULL_TIMEOUT));
    var _ =
        call.whenComplete((page, failure) ->
            thread.execute(() -> {
              if (failure == null) {
                if (page.hasWallMillis()) {
                  compareClock(pull.peer(), page.getWallMillis());
                }
                rollups.onPage(pull, page, runtime.wallMillis());
              } else {
                log.debug(
                    "cannot pull reports from {}: {}", pull.peer().shortName(), failure.toString());
                rollups.onFailure(pull, runtime.wallMillis());
              }
            }));
  }

  CompletableFuture<FeedPage> answer(NodeId caller, PullRequest request) {
    if (request.hasWallMillis()) {
      compareClock(caller, request.getWallMillis());
    }
    return submit(() -> {
      FeedPage.Builder page = opened().rollups().onPull(caller, request).toBuilder();
      if (!view.maySeeSamples(caller)) {
        page.getRecordsBuilderList().stream()
            .filter(HistoryRecord.Builder::getOfNode)
            .forEach(record -> record.getReportBuilder().clearDriftSamples());
      }
      return page.setWallMillis(runtime.wallMillis()).build();
    });
  }

  private void compareClock(NodeId peer, long peerMillis) {
    clocks.onReading(peer, peerMillis, runtime.wallMillis(), runtime.nanos());
  }

  /** The wrong clocks that the pulls have shown. */
  List<Problem> clockProblems() {
    return clocks.problems(view.get(), runtime.wallMillis(), runtime.nanos());
  }

  Optional<Duration> disputedClockLead() {
    return clocks.disputedLead(view.get(), runtime.nanos());
  }

  /**
   * Answers from this node's history.
   *
   * @param recent the latest reports of this site's nodes, by minute and id prefix
   */
  CompletableFuture<ReportAnswer> read(HistoryQuery query, Map<Long, Map<Long, Report>> recent) {
    return submit(() -> {
      Map<Long, Report> live = new HashMap<>();
      recent.forEach((minute, reports) ->
          opened()
              .rollups()
              .preview(minute, reports)
              .ifPresent(report -> live.put(minute, report)));
      return answers().reports(query, live);
    });
  }

  CompletableFuture<EventAnswer> read(EventQuery query) {
    return submit(() -> {
      events.take().forEach(opened().rollups()::addOwn);
      return answers().events(query);
    });
  }

  private HistoryQueries answers() {
    return new HistoryQueries(opened().history(), view.get(), opened().rollups()::firstMinute);
  }

  /** Stores the open minute, which the site's owners collect when the node is back. Blocks. */
  @Override
  public void close() throws IOException, ExecutionException, TimeoutException {
    try (disk;
        thread) {
      if (thread.isRunning()) {
        thread.submit(this::storeOpenMinute).get(CLOSE_SECONDS, TimeUnit.SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private Report storeOpenMinute() {
    Report report = own.close();
    Opened state = opened();
    events.take().forEach(state.rollups()::addOwn);
    state.rollups().addOwn(report);
    state.history().flush(Minutes.of(runtime.wallMillis()));
    return report;
  }
}
