// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.v1.Backlogs;
import io.rhizome.v1.DiscardBacklogsRequest;
import io.rhizome.v1.HandOverRequest;
import io.rhizome.v1.ListBacklogsRequest;
import io.rhizome.v1.ListPipelinesRequest;
import io.rhizome.v1.ListPipelinesResponse;
import io.rhizome.v1.PipelineServiceGrpc;
import io.rhizome.v1.TailPipelineRequest;
import io.rhizome.v1.TailPipelineResponse;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** {@code rhizome.v1.PipelineService}. Results are for operators only. Does not block. */
final class PipelineService extends PipelineServiceGrpc.PipelineServiceImplBase {
  static final MethodPermissions PERMISSIONS =
      MethodPermissions.forOperators()
          .allow(Permission.OBSERVE, PipelineServiceGrpc.getListPipelinesMethod());

  private final PipelineViews views;
  private final BacklogSurvey survey;
  private final QueueHandover handover;

  PipelineService(PipelineViews views, BacklogSurvey survey, QueueHandover handover) {
    this.views = views;
    this.survey = survey;
    this.handover = handover;
  }

  @Override
  public void listPipelines(
      ListPipelinesRequest request, StreamObserver<ListPipelinesResponse> observer) {
    respond(() -> views.list(request), observer);
  }

  @Override
  public void tailPipeline(
      TailPipelineRequest request, StreamObserver<TailPipelineResponse> observer) {
    respond(() -> views.tail(request), observer);
  }

  @Override
  public void listBacklogs(ListBacklogsRequest request, StreamObserver<Backlogs> observer) {
    respond(() -> survey.list(request), observer);
  }

  @Override
  public void handOver(HandOverRequest request, StreamObserver<Backlogs> observer) {
    respond(() -> handover.handOver(request), observer);
  }

  @Override
  public void discardBacklogs(DiscardBacklogsRequest request, StreamObserver<Backlogs> observer) {
    respond(() -> survey.discard(request), observer);
  }

  /** Ends a call with an answer, or with the status that the work throws or fails with. */
  static <R> void respond(Supplier<CompletableFuture<R>> work, StreamObserver<R> observer) {
    var _ =
        CompletableFuture.completedFuture(work)
            .thenCompose(Supplier::get)
            .whenComplete((answer, failure) -> {
              if (failure == null) {
                observer.onNext(answer);
                observer.onCompleted();
              } else {
                observer.onError(Status.fromThrowable(failure).asRuntimeException());
              }
            });
  }
}
