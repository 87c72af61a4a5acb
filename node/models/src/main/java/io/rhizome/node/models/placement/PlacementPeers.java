// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.grpc.CallOptions;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.GetReportRequest;
import io.rhizome.mesh.v1.PlacementPeerServiceGrpc;
import io.rhizome.mesh.v1.ReportShardsRequest;
import io.rhizome.mesh.v1.WantReportRequest;
import io.rhizome.mesh.v1.WithdrawCopiesRequest;
import io.rhizome.mesh.v1.WithdrawCopiesResponse;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.scheduler.placement.NodeReport;
import io.rhizome.scheduler.placement.protocol.PlacementAgent;
import io.rhizome.scheduler.placement.protocol.ReportTerm;
import io.rhizome.scheduler.placement.protocol.ShardOwner;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/** Calls the {@link PlacementPeerService} of other nodes. Thread-safe; does not block. */
final class PlacementPeers {
  static final long SURVEY_SECONDS = 3;

  private final PeerCalls calls;
  private final LongSupplier nanoClock;

  PlacementPeers(PeerCalls calls, LongSupplier nanoClock) {
    this.calls = calls;
    this.nanoClock = nanoClock;
  }

  /** Sends a report and returns the intents for this node. */
  CompletableFuture<ShardOwner.Answer> report(NodeId self, PlacementAgent.Call call) {
    ReportShardsRequest request =
        ReportShardsRequest.newBuilder()
            .setShards(call.shards().bits())
            .setReport(PlacementMessages.encode(call.report()))
            .setStanding(call.term() == ReportTerm.METERED)
            .setResting(call.term() == ReportTerm.RESTING)
            .build();
    return calls
        .call(
            call.owner(),
            PlacementPeerServiceGrpc.getReportShardsMethod(),
            request,
            within(Duration.ofNanos(call.expiresNanos() - nanoClock.getAsLong())))
        .thenApply(response -> PlacementMessages.decode(response, self));
  }

  /** Asks a node to report. If the call fails, the owner asks again. */
  void wantReport(NodeId node) {
    var _ =
        calls.call(
            node,
            PlacementPeerServiceGrpc.getWantReportMethod(),
            WantReportRequest.getDefaultInstance(),
            within(Duration.ofSeconds(SURVEY_SECONDS)));
  }

  CompletableFuture<NodeReport> reportOf(NodeId node) {
    return calls
        .call(
            node,
            PlacementPeerServiceGrpc.getGetReportMethod(),
            GetReportRequest.getDefaultInstance(),
            within(Duration.ofSeconds(SURVEY_SECONDS)))
        .thenApply(PlacementMessages::decode);
  }

  CompletableFuture<WithdrawCopiesResponse> withdraw(NodeId node, WithdrawCopiesRequest request) {
    return calls.call(
        node,
        PlacementPeerServiceGrpc.getWithdrawCopiesMethod(),
        request,
        within(Duration.ofSeconds(SURVEY_SECONDS)));
  }

  private static CallOptions within(Duration timeout) {
    return PeerCalls.within(timeout).withMaxInboundMessageSize(PlacementMessages.MAX_BYTES);
  }
}
