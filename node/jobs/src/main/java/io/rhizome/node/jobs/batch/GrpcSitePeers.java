// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.FetchAnswerRequest;
import io.rhizome.mesh.v1.FetchJobRequest;
import io.rhizome.mesh.v1.GetPartRequest;
import io.rhizome.mesh.v1.GetPartResponse;
import io.rhizome.mesh.v1.JobPart;
import io.rhizome.mesh.v1.KeepAnswerRequest;
import io.rhizome.mesh.v1.KeepJobResponse;
import io.rhizome.mesh.v1.KeptAnswer;
import io.rhizome.mesh.v1.ListAnswersRequest;
import io.rhizome.mesh.v1.SiteServiceGrpc;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.cluster.SitePeer;
import io.rhizome.node.jobs.journal.AnswerFiles;
import io.rhizome.node.jobs.journal.Journal;
import io.rhizome.node.jobs.journal.JournalEntry;
import io.rhizome.node.jobs.site.SitePeers;
import io.rhizome.node.mesh.transport.BlockingClientStream;
import io.rhizome.node.mesh.transport.Lane;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.RelayRule;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.store.Digest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The client of {@link SiteJobService}. Peers are the gossip members with the same label {@code
 * site}. A node without the label is a site of its own.
 */
public final class GrpcSitePeers implements SitePeers {
  private static final long ASK_SECONDS = 2;
  private static final long CALL_SECONDS = 5;

  /** A peer's report is ignored after this time. */
  private static final long STALE_NANOS = TimeUnit.SECONDS.toNanos(4);

  /** The slowest disk to allow for. The link has its own allowance. */
  private static final long BYTES_PER_SECOND = 1 << 20;

  private static final long MAX_ANSWER_BYTES = 16 << 20;

  /** The work that either end of a stream may do between two messages: about a minute's. */
  private static final long MAX_STEP_BYTES = 64 << 20;

  /** The maximum number of jobs in one request. */
  private static final int MAX_JOBS = 1_000;

  private final MeshChannels channels;
  private final PeerCalls calls;
  private final Supplier<MembershipView> membership;
  private final String site;
  private final RelayRule relays;
  private final ConcurrentMap<NodeId, PeerReport> reports = new ConcurrentHashMap<>();
  private final LongSupplier nanoClock;

  private record PeerReport(SitePeer.Part part, long wallMillis, long atNanos) {}

  /**
   * Creates the client.
   *
   * @param site this node's label; empty for a site of its own
   * @param relays restricts the relays of items and results if a link within the site fails
   */
  public GrpcSitePeers(
      MeshChannels channels,
      Supplier<MembershipView> membership,
      String site,
      RelayRule relays,
      LongSupplier nanoClock) {
    this.relays = relays;
    this.channels = channels;
    this.nanoClock = nanoClock;
    this.calls = channels.calls(Lane.CONTROL);
    this.membership = membership;
    this.site = site;
  }

  /** Returns whether the node belongs to this site. Thread-safe. Does not block. */
  public boolean isOfSite(NodeId node) {
    Member member = membership.get().members().get(node);
    return !site.isEmpty() && member != null && site.equals(SiteMessages.site(member));
  }

  private SortedMap<String, NodeId> members() {
    MembershipView view = membership.get();
    SortedMap<String, NodeId> found = new TreeMap<>();
    view.members()
        .forEach((id, member) -> {
          if (!id.equals(view.self()) && member.status().usable() && isOfSite(id)) {
            found.put(id.toString(), id);
          }
        });
    return found;
  }

  /** Returns the peers with their latest reports. Thread-safe. Does not block. */
  public Collection<SitePeer> neighbours() {
    List<SitePeer> neighbours = new ArrayList<>();
    members()
        .forEach((name, id) ->
            neighbours.add(
                new SitePeer(name, Optional.ofNullable(fresh(id)).map(PeerReport::part))));
    return neighbours;
  }

  private @Nullable PeerReport fresh(NodeId id) {
    PeerReport last = reports.get(id);
    return last != null && nanoClock.getAsLong() - last.atNanos() < STALE_NANOS ? last : null;
  }

  private SortedMap<String, PeerReport> freshReports() {
    SortedMap<String, PeerReport> freshReports = new TreeMap<>();
    members()
        .forEach((name, id) -> {
          PeerReport last = fresh(id);
          if (last != null) {
            freshReports.put(name, last);
          }
        });
    return freshReports;
  }

  @Override
  public SortedSet<String> reached() {
    return new TreeSet<>(freshReports().keySet());
  }

  @Override
  public Collection<Long> clocks() {
    long now = nanoClock.getAsLong();
    return freshReports().values().stream()
        .map(last -> last.wallMillis() + TimeUnit.NANOSECONDS.toMillis(now - last.atNanos()))
        .toList();
  }

  /** Returns the live peers, and forgets the reports of all others. Does not block. */
  Set<NodeId> livePeers() {
    Set<NodeId> live = Set.copyOf(members().values());
    reports.keySet().retainAll(live);
    return live;
  }

  /** Asks a peer for its store's state. Yields whether it answered or refused. Does not block. */
  CompletableFuture<Boolean> poll(NodeId id) {
    return calls
        .call(
            id,
            SiteServiceGrpc.getGetPartMethod(),
            GetPartRequest.getDefaultInstance(),
            PeerCalls.within(Duration.ofSeconds(ASK_SECONDS)))
        .handle((answer, error) -> {
          if (error == null) {
            onReport(id, answer);
            return true;
          }
          Status.Code code = Status.fromThrowable(error).getCode();
          if (code == Status.Code.UNIMPLEMENTED) {
            // After any other failure, the last report is left to expire.
            reports.remove(id);
          }
          return code == Status.Code.UNIMPLEMENTED || code == Status.Code.PERMISSION_DENIED;
        });
  }

  private void onReport(NodeId id, GetPartResponse answer) {
    try {
      reports.put(
          id,
          new PeerReport(
              SiteMessages.fromMessage(answer), answer.getWallMillis(), nanoClock.getAsLong()));
    } catch (MalformedException e) {
      reports.remove(id);
    }
  }

  private ManagedChannel channel(String peer) throws IOException {
    NodeId id = members().get(peer);
    ManagedChannel channel = id == null ? null : channels.to(id, Lane.BULK);
    if (channel == null) {
      throw new IOException("node " + peer + " is unreachable");
    }
    return channel;
  }

  /** Returns the options of a call whose peer may have to read or write this much in silence. */
  private CallOptions transferOf(long bytes) {
    return PeerCalls.within(Duration.ofSeconds(CALL_SECONDS + bytes / BYTES_PER_SECOND))
        .withOption(MeshChannels.RELAY_RULE, relays);
  }

  private <Q, R> R call(String peer, MethodDescriptor<Q, R> method, long bytes, Q request)
      throws IOException {
    return ClientCalls.blockingUnaryCall(channel(peer), method, transferOf(bytes), request);
  }

  private <Q, R> Iterator<R> stream(String peer, MethodDescriptor<Q, R> method, Q request)
      throws IOException {
    return ClientCalls.blockingServerStreamingCall(
        channel(peer), method, transferOf(MAX_STEP_BYTES), request);
  }

  @Override
  public void keep(String peer, JournalEntry entry, Journal from) throws IOException {
    BlockingClientStream<JobPart, KeepJobResponse> sending = new BlockingClientStream<>(nanoClock);
    ClientCalls.asyncClientStreamingCall(
        channel(peer).newCall(SiteServiceGrpc.getKeepJobMethod(), transferOf(entry.bytes())),
        sending);
    JobPart first =
        JobPart.newBuilder().setEntry(UnsafeByteOperations.unsafeWrap(entry.encode())).build();
    try {
      var _ =
          sending.run(taker -> {
            taker.accept(first);
            from.read(entry, piece -> taker.accept(message(piece)));
          });
    } catch (IOException e) {
      throw new IOException(peer + ": " + e.getMessage(), e);
    }
  }

  private static JobPart message(ByteBuffer items) {
    return JobPart.newBuilder().setItems(UnsafeByteOperations.unsafeWrap(items)).build();
  }

  @Override
  public boolean fetch(String peer, JobId id, Journal into) throws IOException, JobException {
    FetchJobRequest request = FetchJobRequest.newBuilder().setId(id.text()).build();
    try {
      Iterator<JobPart> parts = stream(peer, SiteServiceGrpc.getFetchJobMethod(), request);
      JournalEntry entry = JournalEntry.decode(parts.next().getEntry().toByteArray());
      if (!entry.job().id().equals(id)) {
        throw new IOException(peer + " sent a different job instead of " + id);
      }
      try (Journal.IncomingJob arrival = into.receive(entry)) {
        while (parts.hasNext()) {
          arrival.add(parts.next().getItems().asReadOnlyByteBuffer());
        }
        arrival.commit();
      }
      return true;
    } catch (StatusRuntimeException e) {
      return notFound(peer, e);
    } catch (IllegalArgumentException e) {
      throw new IOException(peer + " sent a malformed job", e);
    }
  }

  /** Returns false for {@code NOT_FOUND}, and throws for any other status. */
  private static boolean notFound(String peer, StatusRuntimeException e) throws IOException {
    if (e.getStatus().getCode() == Status.Code.NOT_FOUND) {
      return false;
    }
    throw failure(peer, e);
  }

  private static IOException failure(String peer, StatusRuntimeException e) {
    return new IOException(peer + ": " + e.getStatus().getDescription(), e);
  }

  @Override
  public void keepAnswer(String peer, JobId id, Digest digest, byte[] answer) throws IOException {
    try {
      var _ =
          call(
              peer,
              SiteServiceGrpc.getKeepAnswerMethod(),
              answer.length,
              KeepAnswerRequest.newBuilder()
                  .setJob(id.text())
                  .setDigest(ByteString.copyFrom(digest.bytes()))
                  .setAnswer(UnsafeByteOperations.unsafeWrap(answer))
                  .build());
    } catch (StatusRuntimeException e) {
      throw failure(peer, e);
    }
  }

  @Override
  public void answers(String peer, Collection<JobId> jobs, AnswerFiles.DigestConsumer taker)
      throws IOException {
    List<String> ids = jobs.stream().map(JobId::text).toList();
    for (int i = 0; i < ids.size(); i += MAX_JOBS) {
      ListAnswersRequest request =
          ListAnswersRequest.newBuilder()
              .addAllJobs(ids.subList(i, Math.min(i + MAX_JOBS, ids.size())))
              .build();
      try {
        Iterator<KeptAnswer> kept = stream(peer, SiteServiceGrpc.getListAnswersMethod(), request);
        while (kept.hasNext()) {
          KeptAnswer next = kept.next();
          taker.accept(new JobId(next.getJob()), Digest.of(next.getDigest().toByteArray()));
        }
      } catch (StatusRuntimeException e) {
        throw failure(peer, e);
      } catch (IllegalArgumentException e) {
        throw new IOException(peer + " listed a malformed job id or digest", e);
      }
    }
  }

  @Override
  public Optional<byte[]> answer(String peer, JobId id, Digest digest) throws IOException {
    FetchAnswerRequest request =
        FetchAnswerRequest.newBuilder()
            .setJob(id.text())
            .setDigest(ByteString.copyFrom(digest.bytes()))
            .build();
    try {
      byte[] answer =
          call(peer, SiteServiceGrpc.getFetchAnswerMethod(), MAX_ANSWER_BYTES, request)
              .getAnswer()
              .toByteArray();
      return Digest.sha256(answer).equals(digest) ? Optional.of(answer) : Optional.empty();
    } catch (StatusRuntimeException e) {
      var _ = notFound(peer, e);
      return Optional.empty();
    }
  }
}
