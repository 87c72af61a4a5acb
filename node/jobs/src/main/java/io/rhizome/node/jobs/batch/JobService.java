// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.ResultPages;
import io.rhizome.node.mesh.feature.MethodPermissions;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.serving.ports.grpc.AccessGuard;
import io.rhizome.node.serving.ports.grpc.BoundedMessages;
import io.rhizome.v1.JobInfo;
import io.rhizome.v1.JobRequest;
import io.rhizome.v1.JobResult;
import io.rhizome.v1.JobServiceGrpc;
import io.rhizome.v1.ListJobsRequest;
import io.rhizome.v1.ListJobsResponse;
import io.rhizome.v1.ReadResultsRequest;
import io.rhizome.v1.UploadInfo;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * {@code rhizome.v1.JobService}. Must stand behind an {@link AccessGuard}, and its calls run on
 * threads that may block.
 */
public final class JobService extends JobServiceGrpc.JobServiceImplBase {
  /** The permissions of this service's methods. */
  public static final MethodPermissions PERMISSIONS =
      MethodPermissions.forClients()
          .allow(
              Permission.INFER,
              JobServiceGrpc.getSubmitJobMethod(),
              JobServiceGrpc.getGetUploadMethod(),
              JobServiceGrpc.getGetJobMethod(),
              JobServiceGrpc.getListJobsMethod(),
              JobServiceGrpc.getWatchJobMethod(),
              JobServiceGrpc.getReadResultsMethod(),
              JobServiceGrpc.getCancelJobMethod(),
              JobServiceGrpc.getRetryJobMethod())
          .largeRequests(Integer.MAX_VALUE, JobServiceGrpc.getSubmitJobMethod());

  private final TenantJobs jobs;
  private final JobWatches watches;
  private final Supplier<Timers> timers;
  private final Executor blocking;

  /**
   * Creates the service.
   *
   * @param timers schedule the polling of watches and the idle checks of uploads
   * @param blocking runs those tasks
   */
  public JobService(TenantJobs jobs, Supplier<Timers> timers, Executor blocking) {
    this.jobs = jobs;
    this.watches = new JobWatches(jobs, timers, blocking);
    this.timers = timers;
    this.blocking = blocking;
  }

  /** Ends all watches at their next poll, so that clients move to another node. */
  void endWatches() {
    watches.endAll();
  }

  private static Caller caller() {
    return Objects.requireNonNull(AccessGuard.CALLER.get(), "AccessGuard comes first");
  }

  /** The generated service, with {@code SubmitJob} in a form that leaves the items encoded. */
  public ServerServiceDefinition definition() {
    MethodDescriptor<?, JobInfo> typed = JobServiceGrpc.getSubmitJobMethod();
    ServerMethodDefinition<byte[], JobInfo> encoded =
        ServerMethodDefinition.create(
            BoundedMessages.withEncodedRequests(typed),
            ServerCalls.asyncClientStreamingCall(this::receiveJob));
    return BoundedMessages.replaceMethods(
        bindService(), method -> method.getMethodDescriptor().equals(typed) ? encoded : method);
  }

  private StreamObserver<byte[]> receiveJob(StreamObserver<JobInfo> observer) {
    JobUploadStream submit =
        new JobUploadStream(jobs, caller(), (ServerCallStreamObserver<JobInfo>) observer);
    submit.scheduleIdleCheck(timers.get(), blocking);
    return submit;
  }

  @Override
  public void getUpload(JobRequest request, StreamObserver<UploadInfo> observer) {
    answer(
        observer,
        caller -> {
          int items = jobs.uploaded(caller, TenantJobs.id(request.getId()));
          if (request.getSubmitting()) {
            jobs.expectUpload();
          }
          return UploadInfo.newBuilder().setItems(items).build();
        });
  }

  @Override
  public void getJob(JobRequest request, StreamObserver<JobInfo> observer) {
    answer(
        observer, caller -> JobMessages.info(jobs.status(caller, TenantJobs.id(request.getId()))));
  }

  @Override
  public void listJobs(ListJobsRequest request, StreamObserver<ListJobsResponse> observer) {
    answer(observer, caller -> JobMessages.list(jobs.list(caller)));
  }

  @Override
  public void watchJob(JobRequest request, StreamObserver<JobInfo> observer) {
    try {
      watches.begin(
          Objects.requireNonNull(AccessGuard.CREDENTIALS.get(), "AccessGuard comes first"),
          TenantJobs.id(request.getId()),
          (ServerCallStreamObserver<JobInfo>) observer);
    } catch (JobException e) {
      observer.onError(JobErrors.toStatus(e));
    }
  }

  @Override
  public void readResults(ReadResultsRequest request, StreamObserver<JobResult> observer) {
    ResultPages pages;
    try {
      pages =
          jobs.results(
              caller(),
              TenantJobs.id(request.getId()),
              request.getFirstItem(),
              request.getFailedOnly());
    } catch (JobException | RuntimeException e) {
      observer.onError(JobErrors.toStatus(e));
      return;
    }
    var results = (ServerCallStreamObserver<JobResult>) observer;
    results.setOnReadyHandler(
        new ResultSender(
            pages, request.getInBlocks(), results, jobs.resultMemory(), timers.get(), blocking));
  }

  @Override
  public void cancelJob(JobRequest request, StreamObserver<JobInfo> observer) {
    answer(
        observer, caller -> JobMessages.info(jobs.cancel(caller, TenantJobs.id(request.getId()))));
  }

  @Override
  public void retryJob(JobRequest request, StreamObserver<JobInfo> observer) {
    answer(
        observer, caller -> JobMessages.info(jobs.retry(caller, TenantJobs.id(request.getId()))));
  }

  /** Produces the response to a call. */
  private interface Answer<T> {
    T to(Caller caller) throws JobException, AccessException;
  }

  private static <T> void answer(StreamObserver<T> observer, Answer<T> answer) {
    T message;
    try {
      message = answer.to(caller());
    } catch (JobException | AccessException | RuntimeException e) {
      observer.onError(JobErrors.toStatus(e));
      return;
    }
    observer.onNext(message);
    observer.onCompleted();
  }
}
