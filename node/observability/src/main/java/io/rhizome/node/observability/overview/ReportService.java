// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.observability.reports.MeshReports;
import io.rhizome.v1.EventAnswer;
import io.rhizome.v1.EventQuery;
import io.rhizome.v1.MeshEvent;
import io.rhizome.v1.ReportAnswer;
import io.rhizome.v1.ReportQuery;
import io.rhizome.v1.ReportServiceGrpc;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/** Serves the reports and events of the mesh to viewers. Does not block. */
final class ReportService extends ReportServiceGrpc.ReportServiceImplBase {
  static final MethodPermissions PERMISSIONS =
      MethodPermissions.forOperators()
          .allow(
              Permission.OBSERVE,
              ReportServiceGrpc.getGetReportsMethod(),
              ReportServiceGrpc.getListEventsMethod());

  /** An answer may take megabytes here and seconds at its holders. */
  private static final int MAX_QUERIES = 16;

  private final MeshReports reports;
  private final Semaphore queries = new Semaphore(MAX_QUERIES);

  ReportService(MeshReports reports) {
    this.reports = reports;
  }

  @Override
  public void getReports(ReportQuery query, StreamObserver<ReportAnswer> observer) {
    answer(limited(() -> reports.read(query)), observer);
  }

  @Override
  public void listEvents(EventQuery query, StreamObserver<EventAnswer> observer) {
    answer(
        limited(() -> reports.events(query).thenCompose(all -> addOutages(query, all))), observer);
  }

  private CompletableFuture<EventAnswer> addOutages(EventQuery query, EventAnswer answer) {
    if (!query.getWithOutages()) {
      return CompletableFuture.completedFuture(answer);
    }
    // Other kinds of events must not push outages beyond the limit.
    CompletableFuture<EventAnswer> evidence =
        answer.getTruncated()
            ? reports
                .events(query.toBuilder().setKind("site").build())
                .thenCombine(
                    reports.events(query.toBuilder().setKind("node").build()),
                    (ofSites, ofNodes) -> ofSites.toBuilder().mergeFrom(ofNodes).build())
            : CompletableFuture.completedFuture(answer);
    return evidence.thenApply(all ->
        withUnrecordedReturns(answer, all.getEventsList())
            .addAllOutages(Outages.of(all.getEventsList(), reports.owners()))
            .build());
  }

  private static EventAnswer.Builder withUnrecordedReturns(
      EventAnswer answer, List<MeshEvent> evidence) {
    long fromMillis =
        answer.getTruncated() && answer.getEventsCount() > 0
            ? answer.getEvents(0).getTimeMillis()
            : Long.MIN_VALUE;
    List<MeshEvent> events = new ArrayList<>(answer.getEventsList());
    Outages.unrecordedReturns(evidence).stream()
        .filter(event -> event.getTimeMillis() >= fromMillis)
        .forEach(events::add);
    events.sort(Comparator.comparingLong(MeshEvent::getTimeMillis));
    return answer.toBuilder().clearEvents().addAllEvents(events);
  }

  private <T> CompletableFuture<T> limited(Supplier<CompletableFuture<T>> query) {
    if (!queries.tryAcquire()) {
      return CompletableFuture.failedFuture(
          Status.RESOURCE_EXHAUSTED
              .withDescription(MAX_QUERIES + " queries for reports are running; try again")
              .asRuntimeException());
    }
    return query.get().whenComplete((answer, failure) -> queries.release());
  }

  /** Ends a call with the outcome of a query. */
  static <T> void answer(CompletableFuture<T> query, StreamObserver<T> observer) {
    var _ =
        query.whenComplete((answer, failure) -> {
          if (failure == null) {
            observer.onNext(answer);
            observer.onCompleted();
          } else {
            observer.onError(statusOf(failure).asRuntimeException());
          }
        });
  }

  private static Status statusOf(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (cause instanceof IllegalArgumentException bad) {
      return Status.INVALID_ARGUMENT.withDescription(bad.getMessage());
    }
    Status status = Status.fromThrowable(failure);
    return status.getCode() == Status.Code.UNKNOWN
        ? Status.UNAVAILABLE.withDescription(String.valueOf(cause))
        : status;
  }
}
