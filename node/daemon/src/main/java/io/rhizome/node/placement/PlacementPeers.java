// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.placement;

import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.GetReportRequest;
import io.rhizome.mesh.v1.PlacementPeerServiceGrpc;
import io.rhizome.mesh.v1.PlacementPeerServiceGrpc.PlacementPeerServiceStub;
import io.rhizome.mesh.v1.PlacementReport;
import io.rhizome.mesh.v1.ReportShardsRequest;
import io.rhizome.mesh.v1.ReportShardsResponse;
import io.rhizome.node.mesh.MeshChannels;
import io.rhizome.scheduler.placement.NodeReport;
import io.rhizome.scheduler.placement.PlacementAgent;
import io.rhizome.scheduler.placement.ShardOwner;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/** Calls the {@link PlacementPeerService} of other nodes. Thread-safe; does not block. */
final class PlacementPeers {
  static final long SURVEY_SECONDS = 3;

  private final MeshChannels channels;

  PlacementPeers(MeshChannels channels) {
    this.channels = channels;
  }

  /** Sends a report and returns the intents for this node. */
  CompletableFuture<ShardOwner.Answer> report(NodeId self, PlacementAgent.Call call) {
    ReportShardsRequest request =
        ReportShardsRequest.newBuilder()
            .setShards(call.shards().bits())
            .setReport(PlacementMessages.encode(call.report()))
            .build();
    CompletableFuture<ReportShardsResponse> answer =
        call(
            call.owner(),
            call.expiresNanos() - System.nanoTime(),
            (stub, observer) -> stub.reportShards(request, observer));
    return answer.thenApply(response -> PlacementMessages.decode(response, self));
  }

  CompletableFuture<NodeReport> reportOf(NodeId node) {
    CompletableFuture<PlacementReport> answer =
        call(
            node,
            TimeUnit.SECONDS.toNanos(SURVEY_SECONDS),
            (stub, observer) -> stub.getReport(GetReportRequest.getDefaultInstance(), observer));
    return answer.thenApply(PlacementMessages::decode);
  }

  private <T> CompletableFuture<T> call(
      NodeId node,
      long timeoutNanos,
      BiConsumer<PlacementPeerServiceStub, StreamObserver<T>> method) {
    ManagedChannel channel = channels.to(node);
    if (channel == null) {
      return CompletableFuture.failedFuture(new IOException("the node is not a usable member"));
    }
    PlacementPeerServiceStub stub =
        PlacementPeerServiceGrpc.newStub(channel)
            .withMaxInboundMessageSize(PlacementMessages.MAX_BYTES)
            .withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS);
    CompletableFuture<T> answer = new CompletableFuture<>();
    Context.ROOT.run(() -> method.accept(stub, new Completing<>(answer)));
    return answer;
  }

  private record Completing<T>(CompletableFuture<T> answer) implements StreamObserver<T> {
    @Override
    public void onNext(T response) {
      answer.complete(response);
    }

    @Override
    public void onError(Throwable error) {
      answer.completeExceptionally(error);
    }

    @Override
    public void onCompleted() {
      if (!answer.isDone()) {
        onError(new IOException("the node sent no answer"));
      }
    }
  }
}
