// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.mesh.v1.GetReportRequest;
import io.rhizome.mesh.v1.PlacementPeerServiceGrpc;
import io.rhizome.mesh.v1.PlacementReport;
import io.rhizome.mesh.v1.ReportShardsRequest;
import io.rhizome.mesh.v1.ReportShardsResponse;
import io.rhizome.mesh.v1.WantReportRequest;
import io.rhizome.mesh.v1.WantReportResponse;
import io.rhizome.mesh.v1.WithdrawCopiesRequest;
import io.rhizome.mesh.v1.WithdrawCopiesResponse;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.scheduler.placement.NodeReport;
import io.rhizome.scheduler.placement.Shards;
import io.rhizome.scheduler.placement.protocol.ReportTerm;
import java.util.concurrent.CompletableFuture;

/** Answers the placement calls of other nodes. Does not block. */
public final class PlacementPeerService
    extends PlacementPeerServiceGrpc.PlacementPeerServiceImplBase {
  private final PlacementDriver driver;
  private final CopyWithdrawal withdrawal;
  private final EnrolledMembers enrolled;

  PlacementPeerService(
      PlacementDriver driver, CopyWithdrawal withdrawal, EnrolledMembers enrolled) {
    this.enrolled = enrolled;
    this.withdrawal = withdrawal;
    this.driver = driver;
  }

  @Override
  public void reportShards(
      ReportShardsRequest request, StreamObserver<ReportShardsResponse> observer) {
    NodeReport report;
    try {
      report = PlacementMessages.decode(request.getReport());
    } catch (IllegalArgumentException e) {
      observer.onError(Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asException());
      return;
    }
    reply(
        observer,
        driver
            .onReport(
                CallingPeer.KEY.get(), new Shards(request.getShards()), report, termOf(request))
            .thenApply(PlacementMessages::encode));
  }

  private static ReportTerm termOf(ReportShardsRequest request) {
    if (request.getStanding()) {
      return ReportTerm.METERED;
    }
    return request.getResting() ? ReportTerm.RESTING : ReportTerm.ROUND;
  }

  @Override
  public void getReport(GetReportRequest request, StreamObserver<PlacementReport> observer) {
    reply(observer, driver.report().thenApply(PlacementMessages::encode));
  }

  @Override
  public void wantReport(WantReportRequest request, StreamObserver<WantReportResponse> observer) {
    reply(
        observer,
        driver
            .onReportWanted(CallingPeer.KEY.get())
            .thenApply(noted -> WantReportResponse.getDefaultInstance()));
  }

  @Override
  public void withdrawCopies(
      WithdrawCopiesRequest request, StreamObserver<WithdrawCopiesResponse> observer) {
    reply(observer, withdrawal.onRequest(request, enrolled.rights(CallingPeer.KEY.get())));
  }

  private static <T> void reply(StreamObserver<T> observer, CompletableFuture<T> answer) {
    var _ =
        answer.whenComplete((response, error) -> {
          if (error == null) {
            observer.onNext(response);
            observer.onCompleted();
          } else {
            observer.onError(Status.UNAVAILABLE.withDescription(error.getMessage()).asException());
          }
        });
  }
}
