// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.grpc.stub.StreamObserver;
import io.rhizome.mesh.v1.GetPipelineFrameRequest;
import io.rhizome.mesh.v1.PipelineClaims;
import io.rhizome.mesh.v1.PipelineClaimsReceived;
import io.rhizome.mesh.v1.PipelineFrame;
import io.rhizome.mesh.v1.PipelinePeerServiceGrpc;
import io.rhizome.mesh.v1.QueuedResults;
import io.rhizome.mesh.v1.QueuedResultsTaken;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.v1.Backlogs;
import io.rhizome.v1.ListBacklogsRequest;
import io.rhizome.v1.ListPipelinesRequest;
import io.rhizome.v1.ListPipelinesResponse;
import io.rhizome.v1.TailPipelineRequest;
import io.rhizome.v1.TailPipelineResponse;

/** {@code rhizome.mesh.v1.PipelinePeerService}. Does not block. */
final class PipelinePeerService extends PipelinePeerServiceGrpc.PipelinePeerServiceImplBase {
  private final PipelineDriver driver;
  private final PipelineViews views;
  private final BacklogSurvey survey;
  private final QueueHandover handover;

  PipelinePeerService(
      PipelineDriver driver, PipelineViews views, BacklogSurvey survey, QueueHandover handover) {
    this.driver = driver;
    this.views = views;
    this.survey = survey;
    this.handover = handover;
  }

  @Override
  public void claim(PipelineClaims request, StreamObserver<PipelineClaimsReceived> observer) {
    PipelineService.respond(() -> driver.onClaims(CallingPeer.KEY.get(), request), observer);
  }

  @Override
  public void list(ListPipelinesRequest request, StreamObserver<ListPipelinesResponse> observer) {
    PipelineService.respond(() -> completedFuture(views.listOwn(request)), observer);
  }

  @Override
  public void tail(TailPipelineRequest request, StreamObserver<TailPipelineResponse> observer) {
    PipelineService.respond(
        () -> completedFuture(views.tailOwn(request, CallingPeer.KEY.get())), observer);
  }

  @Override
  public void getFrame(GetPipelineFrameRequest request, StreamObserver<PipelineFrame> observer) {
    PipelineService.respond(() -> views.frameOwn(request, CallingPeer.KEY.get()), observer);
  }

  @Override
  public void listBacklogs(ListBacklogsRequest request, StreamObserver<Backlogs> observer) {
    PipelineService.respond(() -> completedFuture(survey.own()), observer);
  }

  @Override
  public void takeResults(QueuedResults request, StreamObserver<QueuedResultsTaken> observer) {
    PipelineService.respond(() -> handover.take(request, CallingPeer.KEY.get()), observer);
  }
}
