// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.overview;

import io.grpc.CallOptions;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.HistoryQuery;
import io.rhizome.mesh.v1.RollupServiceGrpc;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.core.mesh.MeshChannels;
import io.rhizome.node.core.mesh.PeerCalls;
import io.rhizome.node.reports.Minutes;
import io.rhizome.node.reports.ReportingNode;
import io.rhizome.node.reports.query.ReportReader;
import io.rhizome.v1.EventAnswer;
import io.rhizome.v1.EventQuery;
import io.rhizome.v1.ReportAnswer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Passes a part of a query to this node's history, or to a peer's. */
record ReportHolders(
    ReportingNode self, RollupDriver driver, LiveReports live, PeerCalls peers, NodeRuntime runtime)
    implements ReportReader.Holders {
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Leaves a site's owner the time to wait for its nodes. */
  private static final Duration SLOW = Duration.ofSeconds(3);

  /** A holder gets a second more for so many minutes of a site that it must read. */
  private static final long MINUTES_PER_SECOND = 10_000;

  private static final int MAX_ANSWER_BYTES = 32 << 20;

  @Override
  public CompletableFuture<ReportAnswer> reports(NodeId holder, HistoryQuery query) {
    long minutes =
        Math.min(query.getToMinute() - query.getFromMinute(), Minutes.KEPT) * query.getSitesCount();
    Duration timeout = TIMEOUT.plusSeconds(minutes / MINUTES_PER_SECOND);
    if (!holder.equals(self.id())) {
      return peers.call(holder, RollupServiceGrpc.getReadReportsMethod(), query, options(timeout));
    }
    CompletableFuture<ReportAnswer> answer =
        query.getLive() && query.getSitesList().contains(self.site())
            ? live.recentMinutes().thenCompose(recent -> driver.read(query, recent))
            : driver.read(query, Map.of());
    return runtime.orTimeout(answer, timeout);
  }

  @Override
  public CompletableFuture<EventAnswer> events(NodeId holder, EventQuery query) {
    return holder.equals(self.id())
        ? runtime.orTimeout(driver.read(query), TIMEOUT)
        : peers.call(holder, RollupServiceGrpc.getReadEventsMethod(), query, options(TIMEOUT));
  }

  @Override
  public CompletableFuture<?> whenDoneOrSlow(CompletableFuture<?> call) {
    return runtime.completeOnTimeout(call.copy(), null, SLOW);
  }

  /** Returns holders whose answers to one query must all come within a time from now. */
  ReportReader.Holders within(Duration limit) {
    long endNanos = runtime.nanos() + limit.toNanos();
    return new ReportReader.Holders() {
      @Override
      public CompletableFuture<ReportAnswer> reports(NodeId holder, HistoryQuery query) {
        CompletableFuture<ReportAnswer> answer = ReportHolders.this.reports(holder, query);
        return holder.equals(self.id())
            ? answer
            : runtime.orTimeout(answer, Duration.ofNanos(Math.max(0, endNanos - runtime.nanos())));
      }

      @Override
      public CompletableFuture<EventAnswer> events(NodeId holder, EventQuery query) {
        return ReportHolders.this.events(holder, query);
      }

      @Override
      public CompletableFuture<?> whenDoneOrSlow(CompletableFuture<?> call) {
        return ReportHolders.this.whenDoneOrSlow(call);
      }
    };
  }

  private static CallOptions options(Duration timeout) {
    return PeerCalls.within(timeout)
        .withOption(MeshChannels.IMPATIENT, true)
        .withMaxInboundMessageSize(MAX_ANSWER_BYTES);
  }
}
