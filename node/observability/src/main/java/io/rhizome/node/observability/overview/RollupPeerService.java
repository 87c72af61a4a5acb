// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.grpc.stub.StreamObserver;
import io.rhizome.mesh.v1.FeedPage;
import io.rhizome.mesh.v1.HistoryQuery;
import io.rhizome.mesh.v1.LiveReport;
import io.rhizome.mesh.v1.LiveRequest;
import io.rhizome.mesh.v1.PullRequest;
import io.rhizome.mesh.v1.RollupServiceGrpc;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.v1.EventAnswer;
import io.rhizome.v1.EventQuery;
import io.rhizome.v1.ReportAnswer;

/** Serves this node's feeds, history and live reports to peers. Does not block. */
final class RollupPeerService extends RollupServiceGrpc.RollupServiceImplBase {
  private final ReportHolders local;
  private final LiveReports.Source nodes;

  RollupPeerService(ReportHolders local, LiveReports.Source nodes) {
    this.local = local;
    this.nodes = nodes;
  }

  @Override
  public void pull(PullRequest request, StreamObserver<FeedPage> observer) {
    ReportService.answer(local.driver().answer(CallingPeer.KEY.get(), request), observer);
  }

  @Override
  public void readReports(HistoryQuery query, StreamObserver<ReportAnswer> observer) {
    ReportService.answer(local.ownReports(query), observer);
  }

  @Override
  public void readEvents(EventQuery query, StreamObserver<EventAnswer> observer) {
    ReportService.answer(local.ownEvents(query), observer);
  }

  @Override
  public void getLive(LiveRequest request, StreamObserver<LiveReport> observer) {
    ReportService.answer(
        request.getWholeSite()
            ? local.live().collect(local.self().site(), request.getWaitForAll())
            : nodes.ofNode(local.self()),
        observer);
  }
}
