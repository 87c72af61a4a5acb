// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.grpc.CallOptions;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.HistoryQuery;
import io.rhizome.mesh.v1.RollupServiceGrpc;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.observability.reports.query.ReportReader;
import io.rhizome.v1.EventAnswer;
import io.rhizome.v1.EventQuery;
import io.rhizome.v1.ReportAnswer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Passes a part of a query to this node's history, or to a peer's. */
record ReportHolders(
    ReportingNode self,
    RollupDriver driver,
    LiveReports live,
    PeerCalls peers,
    NodeRuntime runtime) {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Covers a new circuit over a satellite. A node that is cut off then says what it knows. */
  static final Duration LIVE_LIMIT = Duration.ofSeconds(12);

  /** Lets an answer cross a thin link, and ends before a command gives up after a minute. */
  static final Duration HISTORY_LIMIT = Duration.ofSeconds(50);

  /** Leaves a site's owner the time to wait for its nodes. */
  private static final Duration SLOW = Duration.ofSeconds(3);

  /** A holder gets a second more for so many minutes of a site that it must read. */
  private static final long MINUTES_PER_SECOND = 10_000;

  private static final int MAX_ANSWER_BYTES = 32 << 20;

  CompletableFuture<ReportAnswer> ownReports(HistoryQuery query) {
    CompletableFuture<ReportAnswer> answer =
        query.getLive() && query.getSitesList().contains(self.site())
            ? live.recentMinutes().thenCompose(recent -> driver.read(query, recent))
            : driver.read(query, Map.of());
    return runtime.orTimeout(answer, TIMEOUT.plus(readingTime(query)));
  }

  CompletableFuture<EventAnswer> ownEvents(EventQuery query) {
    return runtime.orTimeout(driver.read(query), TIMEOUT);
  }

  /**
   * Returns the holders for a query that starts now. A call's time-out does not run while its link
   * is busy, so the query as a whole has a limit too.
   */
  ReportReader.Holders forQuery() {
    long startNanos = runtime.nanos();
    return new ReportReader.Holders() {
      @Override
      public CompletableFuture<ReportAnswer> reports(NodeId holder, HistoryQuery query) {
        if (holder.equals(self.id())) {
          return ownReports(query);
        }
        Duration reading = readingTime(query);
        CallOptions options = options(TIMEOUT.plus(reading));
        return callWithin(
            startNanos,
            query.getLive() ? LIVE_LIMIT : HISTORY_LIMIT.plus(reading),
            () -> peers.call(holder, RollupServiceGrpc.getReadReportsMethod(), query, options));
      }

      @Override
      public CompletableFuture<EventAnswer> events(NodeId holder, EventQuery query) {
        if (holder.equals(self.id())) {
          return ownEvents(query);
        }
        CallOptions options = options(TIMEOUT);
        return callWithin(
            startNanos,
            HISTORY_LIMIT,
            () -> peers.call(holder, RollupServiceGrpc.getReadEventsMethod(), query, options));
      }

      @Override
      public CompletableFuture<?> whenDoneOrSlow(CompletableFuture<?> call) {
        return runtime.completeOnTimeout(call.copy(), null, SLOW);
      }
    };
  }

  /** Starts a call if time is left, and cancels it at the limit. */
  private <T> CompletableFuture<T> callWithin(
      long startNanos, Duration limit, Supplier<CompletableFuture<T>> call) {
    long leftNanos = limit.toNanos() - (runtime.nanos() - startNanos);
    if (leftNanos <= 0) {
      return CompletableFuture.failedFuture(new TimeoutException());
    }
    return runtime.orTimeout(
        PeerCalls.convert(call.get(), answer -> answer, UnaryOperator.identity()),
        Duration.ofNanos(leftNanos));
  }

  private static Duration readingTime(HistoryQuery query) {
    long minutes =
        Math.min(query.getToMinute() - query.getFromMinute(), Minutes.KEPT) * query.getSitesCount();
    return Duration.ofSeconds(minutes / MINUTES_PER_SECOND);
  }

  private static CallOptions options(Duration timeout) {
    return PeerCalls.within(timeout)
        .withOption(MeshChannels.IMPATIENT, true)
        .withMaxInboundMessageSize(MAX_ANSWER_BYTES);
  }
}
