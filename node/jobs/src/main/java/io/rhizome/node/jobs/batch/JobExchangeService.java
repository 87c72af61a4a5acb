// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.mesh.v1.GetProgressResponse;
import io.rhizome.mesh.v1.GiveUpResponse;
import io.rhizome.mesh.v1.HandOverPart;
import io.rhizome.mesh.v1.HandOverResponse;
import io.rhizome.mesh.v1.HandedJob;
import io.rhizome.mesh.v1.JobExchangeGrpc;
import io.rhizome.mesh.v1.PartResult;
import io.rhizome.mesh.v1.ReadPartsRequest;
import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobStatus;
import io.rhizome.node.jobs.Jobs;
import io.rhizome.node.jobs.ResultPages;
import io.rhizome.node.jobs.Usage;
import io.rhizome.node.mesh.transport.BlockingFlowControl;
import io.rhizome.node.mesh.transport.CallingPeer;
import java.io.IOException;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Accepts parts of other sites' jobs as local jobs, and reports their progress and results to the
 * origin site. Blocks on the disk and the store, so it runs off the event loops.
 */
public final class JobExchangeService extends JobExchangeGrpc.JobExchangeImplBase {
  /** A page of results ends at this size. The caller then requests the next page. */
  static final long PAGE_BYTES = 8 << 20;

  private final Jobs jobs;
  private final JobRights rights;
  private final Supplier<MembershipView> membership;
  private final LongSupplier nanoClock;

  JobExchangeService(
      Jobs jobs, JobRights rights, Supplier<MembershipView> membership, LongSupplier nanoClock) {
    this.jobs = jobs;
    this.rights = rights;
    this.membership = membership;
    this.nanoClock = nanoClock;
  }

  /** The body of an RPC. */
  private interface Work {
    void run() throws JobException, IOException;
  }

  private static void answer(StreamObserver<?> observer, Work work) {
    try {
      work.run();
    } catch (JobException | IOException | RuntimeException e) {
      observer.onError(status(e).asException());
    }
  }

  private static Status status(Exception error) {
    if (error instanceof JobException refused) {
      Status status =
          switch (refused.code()) {
            case NOT_FOUND -> Status.NOT_FOUND;
            case CONFLICT -> Status.ALREADY_EXISTS;
            case INVALID -> Status.INVALID_ARGUMENT;
            case FORBIDDEN -> Status.PERMISSION_DENIED;
            case TOO_LARGE, FULL -> Status.RESOURCE_EXHAUSTED;
            case UNAVAILABLE -> Status.UNAVAILABLE;
          };
      return status.withDescription(refused.getMessage());
    }
    return error instanceof IllegalArgumentException
        ? Status.INVALID_ARGUMENT.withDescription(error.getMessage())
        : Status.fromThrowable(error);
  }

  /**
   * Returns the caller's site.
   *
   * @throws IllegalArgumentException if the caller has none
   */
  private String site() {
    Member caller = membership.get().members().get(CallingPeer.KEY.get());
    String site = caller == null ? "" : SiteMessages.site(caller);
    if (site.isEmpty()) {
      throw new IllegalArgumentException("a node without a label 'site' cannot offload jobs");
    }
    return site;
  }

  /** A job that the caller's site handed over. */
  private JobStatus handed(String id) throws JobException {
    JobStatus status = jobs.status(new JobId(id));
    if (!status.job().spec().source().site().equals(site())) {
      throw new JobException(
          JobException.Code.NOT_FOUND, "the calling site has no job with id " + id);
    }
    requireRights(status.job());
    return status;
  }

  private void requireRights(Job job) throws JobException {
    Optional<String> denialReason = rights.checkNode(CallingPeer.KEY.get(), job.spec());
    if (denialReason.isPresent()) {
      throw new JobException(JobException.Code.FORBIDDEN, denialReason.get());
    }
  }

  @Override
  public StreamObserver<HandOverPart> handOver(StreamObserver<HandOverResponse> observer) {
    return new HandOverObserver(observer);
  }

  /** Receives one job, one message at a time. */
  private final class HandOverObserver implements StreamObserver<HandOverPart> {
    private final StreamObserver<HandOverResponse> observer;
    private final String from;
    private Jobs.@Nullable Upload upload;
    private boolean ended;

    HandOverObserver(StreamObserver<HandOverResponse> observer) {
      this.observer = observer;
      String site = "";
      try {
        site = site();
      } catch (IllegalArgumentException e) {
        refuse(e);
      }
      this.from = site;
    }

    @Override
    public void onNext(HandOverPart message) {
      if (ended) {
        return;
      }
      try {
        handleMessage(message);
      } catch (JobException | IOException | RuntimeException e) {
        refuse(e);
      }
    }

    private void handleMessage(HandOverPart message) throws JobException, IOException {
      Jobs.Upload current = upload;
      if (message.hasJob() == (current != null)) {
        throw new IllegalArgumentException("expected one job message, followed by items");
      }
      if (current != null) {
        current.add(message.getItem().toByteArray());
        return;
      }
      Job job = SiteMessages.job(message.getJob().toByteArray());
      if (!job.spec().source().site().equals(from)) {
        throw new IllegalArgumentException(
            "source: the caller belongs to site " + from + ", not " + job.spec().source().site());
      }
      requireRights(job);
      upload = jobs.upload(job.spec(), 0);
    }

    /**
     * Rejects an incomplete upload. Avoids UNAVAILABLE, which means that the job may have been
     * accepted.
     */
    private void refuse(Exception error) {
      Status status = status(error);
      fail(
          status.getCode() == Status.Code.UNAVAILABLE
              ? Status.FAILED_PRECONDITION.withDescription(status.getDescription())
              : status);
    }

    private void fail(Status status) {
      ended = true;
      close();
      observer.onError(status.asException());
    }

    private void close() {
      Jobs.Upload current = upload;
      if (current != null) {
        current.close();
      }
    }

    @Override
    public void onError(Throwable error) {
      ended = true;
      close();
    }

    @Override
    public void onCompleted() {
      Jobs.Upload current = upload;
      if (ended) {
        return;
      }
      if (current == null) {
        refuse(new IllegalArgumentException("expected one job message, followed by items"));
        return;
      }
      try {
        var _ = current.accept();
        ended = true;
        close();
        observer.onNext(HandOverResponse.getDefaultInstance());
        observer.onCompleted();
      } catch (JobException | RuntimeException e) {
        fail(status(e));
      }
    }
  }

  @Override
  public void getProgress(HandedJob request, StreamObserver<GetProgressResponse> observer) {
    answer(
        observer,
        () -> {
          JobStatus status = handed(request.getId());
          Usage used = status.bill().total();
          observer.onNext(
              GetProgressResponse.newBuilder()
                  .setDone(status.done())
                  .setMeasuredItems(used.items())
                  .setRunNanos(used.runNanos())
                  .setComputeCost(used.computeCost())
                  .setCancelled(status.state() == JobStatus.State.CANCELLED)
                  .build());
          observer.onCompleted();
        });
  }

  @Override
  public void readParts(ReadPartsRequest request, StreamObserver<PartResult> observer) {
    ServerCallStreamObserver<PartResult> call = (ServerCallStreamObserver<PartResult>) observer;
    answer(
        observer,
        () -> {
          Job job = handed(request.getId()).job();
          int end = (int) Math.min(job.items(), (long) request.getFirstItem() + request.getItems());
          ResultPages pages = new ResultPages(jobs, job.id(), request.getFirstItem(), end, false);
          long bytes = 0;
          while (!pages.ended() && bytes < PAGE_BYTES) {
            for (ItemResult result : pages.next()) {
              BlockingFlowControl.await(call, call::isCancelled, nanoClock);
              call.onNext(message(result));
              bytes += result.value().length;
            }
          }
          call.onCompleted();
        });
  }

  private static PartResult message(ItemResult result) {
    PartResult.Builder message = PartResult.newBuilder().setItem(result.item());
    return result.failed()
        ? message.setError(result.error()).build()
        : message.setAnswer(UnsafeByteOperations.unsafeWrap(result.value())).build();
  }

  @Override
  public void giveUp(HandedJob request, StreamObserver<GiveUpResponse> observer) {
    answer(
        observer,
        () -> {
          var _ = jobs.cancel(handed(request.getId()).job().id());
          observer.onNext(GiveUpResponse.getDefaultInstance());
          observer.onCompleted();
        });
  }
}
