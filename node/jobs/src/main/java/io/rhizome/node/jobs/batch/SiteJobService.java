// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.FetchAnswerRequest;
import io.rhizome.mesh.v1.FetchAnswerResponse;
import io.rhizome.mesh.v1.FetchJobRequest;
import io.rhizome.mesh.v1.GetPartRequest;
import io.rhizome.mesh.v1.GetPartResponse;
import io.rhizome.mesh.v1.JobPart;
import io.rhizome.mesh.v1.KeepAnswerRequest;
import io.rhizome.mesh.v1.KeepAnswerResponse;
import io.rhizome.mesh.v1.KeepJobResponse;
import io.rhizome.mesh.v1.KeptAnswer;
import io.rhizome.mesh.v1.ListAnswersRequest;
import io.rhizome.mesh.v1.SiteServiceGrpc;
import io.rhizome.node.base.runtime.BlockingCalls;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.cluster.SitePeer;
import io.rhizome.node.jobs.journal.Journal;
import io.rhizome.node.jobs.journal.JournalEntry;
import io.rhizome.node.mesh.transport.BlockingFlowControl;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.store.Digest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Stores and serves job replicas for the other nodes of the site. Blocks on disk, so it runs off
 * the event loops.
 */
public final class SiteJobService extends SiteServiceGrpc.SiteServiceImplBase {
  private final Journal journal;
  private final JobRights rights;
  private final Function<NodeId, SitePeer.Part> part;
  private final LongSupplier wallMillis;
  private final Predicate<NodeId> ofSite;
  private final LongSupplier nanoClock;

  /**
   * Creates the service.
   *
   * @param part returns the state of this node's store to the peer that asks; must not block
   * @param wallMillis this node's wall clock
   * @param ofSite tests whether a node belongs to this site
   */
  SiteJobService(
      Journal journal,
      JobRights rights,
      Function<NodeId, SitePeer.Part> part,
      LongSupplier wallMillis,
      Predicate<NodeId> ofSite,
      LongSupplier nanoClock) {
    this.journal = journal;
    this.rights = rights;
    this.part = part;
    this.wallMillis = wallMillis;
    this.ofSite = ofSite;
    this.nanoClock = nanoClock;
  }

  /** The body of a unary RPC. */
  private interface Work<M> {
    M run() throws IOException;
  }

  private <M> void answer(StreamObserver<M> observer, Work<M> work) {
    M answer;
    try {
      requireOfSite();
      answer = work.run();
    } catch (IOException | RuntimeException e) {
      observer.onError(status(e).asException());
      return;
    }
    observer.onNext(answer);
    observer.onCompleted();
  }

  private void requireOfSite() {
    if (!ofSite.test(CallingPeer.KEY.get())) {
      throw Status.PERMISSION_DENIED
          .withDescription("jobs are replicated within a site, and the caller belongs to another")
          .asRuntimeException();
    }
  }

  private void requireRights(NodeId caller, JournalEntry entry) {
    Optional<String> denialReason = rights.checkNode(caller, entry.job().spec());
    if (denialReason.isPresent()) {
      throw Status.PERMISSION_DENIED.withDescription(denialReason.get()).asRuntimeException();
    }
  }

  private static Status status(Exception error) {
    if (error instanceof IllegalArgumentException) {
      return Status.INVALID_ARGUMENT.withDescription(error.getMessage());
    }
    if (error instanceof IOException) {
      return Status.UNAVAILABLE.withDescription(error.getMessage());
    }
    return Status.fromThrowable(error);
  }

  /** Runs the calls on {@code threads}. The liveness check must not queue behind a slow disk. */
  public static BlockingCalls blockingOn(Executor threads) {
    return BlockingCalls.of(SiteServiceGrpc.getServiceDescriptor(), threads)
        .except(SiteServiceGrpc.getGetPartMethod());
  }

  @Override
  public void getPart(GetPartRequest request, StreamObserver<GetPartResponse> observer) {
    answer(
        observer,
        () -> SiteMessages.toMessage(part.apply(CallingPeer.KEY.get()), wallMillis.getAsLong()));
  }

  @Override
  public StreamObserver<JobPart> keepJob(StreamObserver<KeepJobResponse> observer) {
    return new KeepJobObserver(observer);
  }

  /** Receives one job, one chunk at a time. */
  private final class KeepJobObserver implements StreamObserver<JobPart> {
    private final StreamObserver<KeepJobResponse> observer;
    private Journal.@Nullable IncomingJob arrival;
    private boolean ended;

    KeepJobObserver(StreamObserver<KeepJobResponse> observer) {
      this.observer = observer;
      try {
        requireOfSite();
      } catch (RuntimeException e) {
        fail(e);
      }
    }

    @Override
    public void onNext(JobPart message) {
      if (ended) {
        return;
      }
      try {
        handleMessage(message);
      } catch (IOException | JobException | RuntimeException e) {
        fail(e);
      }
    }

    private void handleMessage(JobPart message) throws IOException, JobException {
      Journal.IncomingJob current = arrival;
      if (message.hasEntry() == (current != null)) {
        throw new IllegalArgumentException("expected one journal entry, followed by items");
      }
      if (current != null) {
        current.add(message.getItems().asReadOnlyByteBuffer());
        return;
      }
      JournalEntry entry = JournalEntry.decode(message.getEntry().toByteArray());
      requireRights(CallingPeer.KEY.get(), entry);
      Optional<JournalEntry> here = journal.entry(entry.job().id());
      if (here.isPresent()) {
        Journal.requireSame(here.get(), entry);
        done();
      } else {
        arrival = journal.receive(entry);
      }
    }

    private void done() {
      ended = true;
      observer.onNext(KeepJobResponse.getDefaultInstance());
      observer.onCompleted();
    }

    private void fail(Exception error) {
      ended = true;
      close();
      observer.onError(
          error instanceof JobException
              ? Status.RESOURCE_EXHAUSTED.withDescription(error.getMessage()).asException()
              : status(error).asException());
    }

    private void close() {
      Journal.IncomingJob current = arrival;
      if (current != null) {
        try {
          current.close();
        } catch (IOException e) {
          // The partial file is deleted when the journal is next opened.
          ended = true;
        }
      }
    }

    @Override
    public void onError(Throwable error) {
      ended = true;
      close();
    }

    @Override
    public void onCompleted() {
      Journal.IncomingJob current = arrival;
      if (ended || current == null) {
        return;
      }
      try {
        current.commit();
        done();
        close();
      } catch (IOException | RuntimeException e) {
        fail(e);
      }
    }
  }

  @Override
  public void fetchJob(FetchJobRequest request, StreamObserver<JobPart> observer) {
    try {
      requireOfSite();
      Optional<JournalEntry> entry = journal.entry(new JobId(request.getId()));
      if (entry.isEmpty()) {
        observer.onError(Status.NOT_FOUND.withDescription("no job of that id here").asException());
        return;
      }
      requireRights(CallingPeer.KEY.get(), entry.get());
      send(entry.get(), observer);
    } catch (IOException | RuntimeException e) {
      observer.onError(status(e).asException());
    }
  }

  private void send(JournalEntry entry, StreamObserver<JobPart> observer) throws IOException {
    observer.onNext(
        JobPart.newBuilder().setEntry(UnsafeByteOperations.unsafeWrap(entry.encode())).build());
    ServerCallStreamObserver<JobPart> call = (ServerCallStreamObserver<JobPart>) observer;
    journal.read(
        entry,
        piece -> {
          BlockingFlowControl.await(call, call::isCancelled, nanoClock);
          call.onNext(
              JobPart.newBuilder().setItems(UnsafeByteOperations.unsafeWrap(piece)).build());
        });
    observer.onCompleted();
  }

  @Override
  public void keepAnswer(KeepAnswerRequest request, StreamObserver<KeepAnswerResponse> observer) {
    answer(
        observer,
        () -> {
          byte[] answer = request.getAnswer().toByteArray();
          Digest digest = Digest.of(request.getDigest().toByteArray());
          if (!Digest.sha256(ByteBuffer.wrap(answer)).equals(digest)) {
            throw new IllegalArgumentException("digest: does not match the response");
          }
          journal.answers().keep(new JobId(request.getJob()), digest, answer);
          return KeepAnswerResponse.getDefaultInstance();
        });
  }

  @Override
  public void fetchAnswer(
      FetchAnswerRequest request, StreamObserver<FetchAnswerResponse> observer) {
    answer(
        observer,
        () -> {
          Digest digest = Digest.of(request.getDigest().toByteArray());
          ByteString answer =
              journal
                  .answers()
                  .find(new JobId(request.getJob()), digest)
                  .map(UnsafeByteOperations::unsafeWrap)
                  .orElseThrow(() ->
                      Status.NOT_FOUND.withDescription("no such answer here").asRuntimeException());
          return FetchAnswerResponse.newBuilder().setAnswer(answer).build();
        });
  }

  @Override
  public void listAnswers(ListAnswersRequest request, StreamObserver<KeptAnswer> observer) {
    ServerCallStreamObserver<KeptAnswer> call = (ServerCallStreamObserver<KeptAnswer>) observer;
    try {
      requireOfSite();
      journal
          .answers()
          .list(
              request.getJobsList().stream().map(JobId::new).toList(),
              (job, digest) -> {
                BlockingFlowControl.await(call, call::isCancelled, nanoClock);
                call.onNext(
                    KeptAnswer.newBuilder()
                        .setJob(job.text())
                        .setDigest(ByteString.copyFrom(digest.bytes()))
                        .build());
              });
      call.onCompleted();
    } catch (IOException | RuntimeException e) {
      call.onError(status(e).asException());
    }
  }
}
