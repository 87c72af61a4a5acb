// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.it.PublicPortClient;
import io.rhizome.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import io.rhizome.v1.JobInfo;
import io.rhizome.v1.JobRequest;
import io.rhizome.v1.JobServiceGrpc;
import io.rhizome.v1.JobSpec;
import io.rhizome.v1.ListJobsRequest;
import io.rhizome.v1.ReadResultsRequest;
import io.rhizome.v1.SubmitJobRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/** A client of one node's public job API. Never retries. Thread-safe. */
final class JobClient implements AutoCloseable {
  private static final Duration SUBMIT_LIMIT = Duration.ofSeconds(25);
  private static final Duration ITEM_LIMIT = Duration.ofMillis(2);
  private static final Duration READ_LIMIT = Duration.ofMinutes(2);

  private final PublicPortClient node;

  /** Connects when first used. */
  JobClient(int port) {
    this.node = new PublicPortClient(port);
  }

  /** Returns a stub for the node's admin service. */
  AdminServiceBlockingStub admin(Duration limit) {
    return node.admin(limit);
  }

  private JobServiceGrpc.JobServiceBlockingStub jobs(Duration limit) {
    return JobServiceGrpc.newBlockingStub(node.channel())
        .withDeadlineAfter(limit.toNanos(), TimeUnit.NANOSECONDS);
  }

  /**
   * Submits a job and waits until it is accepted.
   *
   * @throws io.grpc.StatusRuntimeException if the submission fails
   */
  JobInfo submit(String id, int items) throws InterruptedException {
    try {
      return submitting(id, items, SUBMIT_LIMIT.plus(ITEM_LIMIT.multipliedBy(items))).get();
    } catch (ExecutionException e) {
      throw Status.fromThrowable(e).asRuntimeException();
    }
  }

  /** Submits a job asynchronously, with {@code limit} as the deadline for acceptance. */
  CompletableFuture<JobInfo> submitting(String id, int items, Duration limit) {
    CompletableFuture<JobInfo> accepted = new CompletableFuture<>();
    StreamObserver<SubmitJobRequest> call =
        JobServiceGrpc.newStub(node.channel())
            .withDeadlineAfter(limit.toNanos(), TimeUnit.NANOSECONDS)
            .submitJob(new Acceptance(accepted));
    JobSpec spec = JobSpec.newBuilder().setId(id).setModel(JobsMesh.MODEL).build();
    call.onNext(SubmitJobRequest.newBuilder().setSpec(spec).build());
    for (int i = 0; i < items; i++) {
      call.onNext(SubmitJobRequest.newBuilder().setItem(TimerItems.request(i)).build());
    }
    call.onCompleted();
    return accepted;
  }

  /** Completes the future with the response to a submission. */
  private record Acceptance(CompletableFuture<JobInfo> accepted)
      implements StreamObserver<JobInfo> {
    @Override
    public void onNext(JobInfo job) {
      accepted.complete(job);
    }

    @Override
    public void onError(Throwable e) {
      accepted.completeExceptionally(e);
    }

    @Override
    public void onCompleted() {
      accepted.completeExceptionally(
          Status.INTERNAL.withDescription("the submission ended without a response").asException());
    }
  }

  JobInfo info(String id, Duration limit) {
    return jobs(limit).getJob(JobRequest.newBuilder().setId(id).build());
  }

  /** Lists the jobs of the node's site. */
  List<JobInfo> list(Duration limit) {
    return jobs(limit).listJobs(ListJobsRequest.getDefaultInstance()).getJobsList();
  }

  /** Returns the number of finished items across all jobs of the node's site. */
  long done(Duration limit) {
    return list(limit).stream().mapToLong(JobInfo::getDone).sum();
  }

  /** Reads a job's results from the first to the last, and checks each. */
  ResultCounts check(String id, int items) {
    ResultCheck check = new ResultCheck(items);
    jobs(READ_LIMIT)
        .readResults(ReadResultsRequest.newBuilder().setId(id).build())
        .forEachRemaining(check::add);
    if (check.counts().lost() > 0) {
      System.out.println("  lost in job " + id + ": items " + check.lost());
    }
    return check.counts();
  }

  /** Checks several jobs of equal size and sums the counts. */
  ResultCounts check(List<String> ids, int items) {
    return ids.stream().map(id -> check(id, items)).reduce(ResultCounts.NONE, ResultCounts::plus);
  }

  @Override
  public void close() {
    node.close();
  }
}
